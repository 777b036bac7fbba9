{{- if or (lt (int .Values.quotaMiB) 1) (gt (int .Values.quotaMiB) 8192) }}{{ fail "quotaMiB: expected a number of MiB from 1 to 8192" }}{{ end }}
{{- $name := include "synod.name" . }}
{{- $labels := include "synod.labels" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  ordinals: { start: 1 }
  # A new cluster needs all pods, so none can wait until another is ready. With OrderedReady, a pod that is down would also
  # keep the later ones from being created again.
  podManagementPolicy: Parallel
  # A restarted node may be ready before it has applied its last slots, and a rollout must not stop the next one then.
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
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
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      affinity:
        # Two nodes on one machine would fail together.
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ $labels }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {{ $labels }}
      volumes:
        # For the copy of a snapshot, which commands make while they read a backup.
        - { name: temporary, emptyDir: {} }
        {{- with .Values.backupKeySecret }}
        - name: backup-key
          secret: { secretName: {{ . | quote }}, items: [{ key: key, path: key }] }
        {{- end }}
      {{- if not .Values.existingSecret }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
      serviceAccountName: {{ $name }}
      initContainers:
        - name: secret
          image: {{ .Values.image | quote }}
          command:
            - node
            - --input-type=module
            - --eval
            - |
              {{- .Files.Get "files/create-secret.mjs" | trim | replace "\n\n" "\n" | nindent 14 }}
          env:
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: SECRET
              valueFrom: { secretKeyRef: { name: {{ $name }}, key: secret, optional: true } }
            - { name: SECRET_NAME, value: {{ $name }} }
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
      {{- end }}
      containers:
        - name: synod
          image: {{ .Values.image | quote }}
          args: [node, --log, json]
          env:
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: SYNOD_SECRET
              valueFrom: { secretKeyRef: { name: {{ include "synod.secret" . }}, key: secret } }
            - { name: SYNOD_PEERS, value: "{{ $name }}.$(POD_NAMESPACE).svc" }
            - { name: SYNOD_SIZE, value: "{{ .Values.size | default .Values.replicas }}" }
            - name: SYNOD_ALIASES
              value: >-
                {{ $name }}-client, {{ $name }}-client.$(POD_NAMESPACE), {{ $name }}-client.$(POD_NAMESPACE).svc,
                {{ $name }}-client.$(POD_NAMESPACE).svc.{{ .Values.clusterDomain }}
            - { name: SYNOD_DATA, value: /var/lib/synod/data }
            - { name: SYNOD_ETCD, value: "[::]:2379" }
            - { name: SYNOD_OBSERVE, value: "[::]:4401" }
            - { name: SYNOD_QUOTA_BYTES, value: "{{ mul .Values.quotaMiB 1048576 }}" }
            # For commands in `kubectl exec`.
            - { name: SYNOD_ENDPOINTS, value: "127.0.0.1:4400" }
            {{- with .Values.backupCredentialsSecret }}
            - name: AWS_ACCESS_KEY_ID
              valueFrom: { secretKeyRef: { name: {{ . | quote }}, key: AWS_ACCESS_KEY_ID } }
            - name: AWS_SECRET_ACCESS_KEY
              valueFrom: { secretKeyRef: { name: {{ . | quote }}, key: AWS_SECRET_ACCESS_KEY } }
            - name: AWS_SESSION_TOKEN
              valueFrom: { secretKeyRef: { name: {{ . | quote }}, key: AWS_SESSION_TOKEN, optional: true } }
            {{- end }}
            {{- if .Values.backupKeySecret }}
            - { name: SYNOD_BACKUP_KEY_FILE, value: /etc/synod/backup/key }
            {{- end }}
            {{- range $variable, $value := .Values.env }}
            - { name: {{ $variable }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }} }
            {{- end }}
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
          {{- $memory := printf "%dMi" (add (mul .Values.quotaMiB 5) 256) }}
          resources:
            requests: { cpu: {{ .Values.cpu | quote }}, memory: {{ $memory }} }
            limits: { memory: {{ $memory }} }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/synod }
            - { name: temporary, mountPath: /tmp }
            {{- if .Values.backupKeySecret }}
            - { name: backup-key, mountPath: /etc/synod/backup, readOnly: true }
            {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {{ $labels }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage }} }
