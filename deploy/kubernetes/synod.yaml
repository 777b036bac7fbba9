# Three nodes of Synod: kubectl apply -f synod.yaml. See ../README.md. render.sh writes this file from the Helm chart.
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: synod
  labels: { app.kubernetes.io/name: synod }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: synod }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: synod }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: synod }
    - ports: [{ port: synod }, { port: etcd }]
      from:
        - podSelector: {}
    - ports: [{ port: observe }]
      from:
        - namespaceSelector: {}

---
# Draining a second machine waits until the node of the first one is ready again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: synod
  labels: { app.kubernetes.io/name: synod }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: synod }

---
# Lets the first pod create the Secret. It cannot read or change any Secret, and the node itself gets no token.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: synod
  labels: { app.kubernetes.io/name: synod }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: synod
  labels: { app.kubernetes.io/name: synod }
rules:
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: synod
  labels: { app.kubernetes.io/name: synod }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: synod }
subjects:
  - { kind: ServiceAccount, name: synod }

---
# The list of peers: one name with the addresses of all pods. They must find each other before any of them can be ready.
apiVersion: v1
kind: Service
metadata:
  name: synod
  labels: { app.kubernetes.io/name: synod }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: synod }
  ports:
    - { name: synod, port: 4400, targetPort: synod }
---
# The address for clients of both protocols: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: synod-client
  labels: { app.kubernetes.io/name: synod }
spec:
  selector: { app.kubernetes.io/name: synod }
  ports:
    - { name: synod, port: 4400, targetPort: synod }
    - { name: etcd, port: 2379, targetPort: etcd }

---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: synod
  labels: { app.kubernetes.io/name: synod }
spec:
  serviceName: synod
  replicas: 3
  ordinals: { start: 1 }
  # A new cluster needs all pods, so none can wait until another is ready. With OrderedReady, a pod that is down would also
  # keep the later ones from being created again.
  podManagementPolicy: Parallel
  # A restarted node may be ready before it has applied its last slots, and a rollout must not stop the next one then.
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: { app.kubernetes.io/name: synod }
  template:
    metadata:
      labels: { app.kubernetes.io/name: synod }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        # Two nodes on one machine would fail together.
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: synod }
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: synod }
      volumes:
        # For the copy of a snapshot, which commands make while they read a backup.
        - { name: temporary, emptyDir: {} }
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
      serviceAccountName: synod
      initContainers:
        - name: secret
          image: "synod:0.1.0"
          command:
            - node
            - --input-type=module
            - --eval
            - |
              // Creates the Secret unless it exists. A template cannot do that: tools that only render it would get a new secret each time.
              import { randomBytes } from "node:crypto";
              import { readFileSync } from "node:fs";
              const { SECRET, SECRET_NAME, POD_NAMESPACE, TOKEN_FILE, KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT } =
                process.env;
              if (SECRET === undefined) {
                const host = KUBERNETES_SERVICE_HOST.includes(":") ? `[${KUBERNETES_SERVICE_HOST}]` : KUBERNETES_SERVICE_HOST;
                const answer = await fetch(`https://${host}:${KUBERNETES_SERVICE_PORT}/api/v1/namespaces/${POD_NAMESPACE}/secrets`, {
                  method: "POST",
                  headers: { authorization: `Bearer ${readFileSync(TOKEN_FILE, "utf8")}`, "content-type": "application/json" },
                  body: JSON.stringify({ metadata: { name: SECRET_NAME }, stringData: { secret: randomBytes(32).toString("hex") } }),
                });
                // 409 means that another pod was faster.
                if (!answer.ok && answer.status !== 409) throw new Error(`cannot create the Secret: ${await answer.text()}`);
              }
          env:
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: SECRET
              valueFrom: { secretKeyRef: { name: synod, key: secret, optional: true } }
            - { name: SECRET_NAME, value: synod }
            - { name: TOKEN_FILE, value: /account/token }
            - { name: NODE_EXTRA_CA_CERTS, value: /account/ca.crt }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: account, mountPath: /account, readOnly: true }
      containers:
        - name: synod
          image: "synod:0.1.0"
          args: [node, --log, json]
          env:
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: SYNOD_SECRET
              valueFrom: { secretKeyRef: { name: synod, key: secret } }
            - { name: SYNOD_PEERS, value: "synod.$(POD_NAMESPACE).svc" }
            - { name: SYNOD_SIZE, value: "3" }
            - name: SYNOD_ALIASES
              value: >-
                synod-client, synod-client.$(POD_NAMESPACE), synod-client.$(POD_NAMESPACE).svc,
                synod-client.$(POD_NAMESPACE).svc.cluster.local
            - { name: SYNOD_DATA, value: /var/lib/synod/data }
            - { name: SYNOD_ETCD, value: "[::]:2379" }
            - { name: SYNOD_OBSERVE, value: "[::]:4401" }
            - { name: SYNOD_QUOTA_BYTES, value: "536870912" }
            # For commands in `kubectl exec`.
            - { name: SYNOD_ENDPOINTS, value: "127.0.0.1:4400" }
          ports:
            - { name: synod, containerPort: 4400 }
            - { name: observe, containerPort: 4401 }
            - { name: etcd, containerPort: 2379 }
          # A node that reads its log or waits for the others is alive, but not ready. A restart would not help it.
          livenessProbe:
            httpGet: { path: /healthz, port: observe }
            initialDelaySeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: observe }
            periodSeconds: 5
            timeoutSeconds: 2
          # A node needs up to five times its quota while it installs a snapshot, and the program 256 MiB.
          resources:
            requests: { cpu: "1", memory: 2816Mi }
            limits: { memory: 2816Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/synod }
            - { name: temporary, mountPath: /tmp }
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: { app.kubernetes.io/name: synod }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }

---
# Before Kubernetes 1.37, a rollout of Parallel pods stops the next pod even while an earlier one is down, and ignores the
# disruption budget. This policy refuses that deletion, and the controller tries again.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: synod.default
  labels: { app.kubernetes.io/name: synod }
  annotations: { helm.sh/resource-policy: keep }
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    objectSelector:
      matchLabels: { app.kubernetes.io/name: synod }
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE] }
  matchConditions:
    - name: by-the-controller
      expression: >-
        request.userInfo.username in ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
    - name: of-this-set
      expression: oldObject.metadata.?ownerReferences.orValue([]).exists(owner, owner.uid == params.metadata.uid)
    - name: no-scaling-down
      expression: int(oldObject.metadata.labels['apps.kubernetes.io/pod-index']) <= params.spec.replicas
    - name: of-a-ready-pod
      expression: oldObject.status.?conditions.orValue([]).exists(each, each.type == 'Ready' && each.status == 'True')
  validations:
    - expression: params.status.?readyReplicas.orValue(0) >= params.spec.replicas
      message: another pod is not ready, so the rollout waits; repair that pod, or delete it to give it the new version first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: synod.default
  labels: { app.kubernetes.io/name: synod }
  # Once the last binding for StatefulSets is deleted, an API server no longer sees their changes until it restarts:
  # kubernetes/kubernetes issue 130887.
  annotations: { helm.sh/resource-policy: keep }
spec:
  policyName: synod.default
  # Without a namespace, this is the set in the namespace of the pod.
  paramRef: { name: synod, parameterNotFoundAction: Allow }
  validationActions: [Deny]
# bb4fca30d24aa5e7cccd3a96b66f77aa1275ab2ddd1c8389c5a840bcbebf7900
