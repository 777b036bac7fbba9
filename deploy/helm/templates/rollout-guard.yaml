{{- if ne (toString .Values.rolloutGuard) "false" }}
{{- $name := include "synod.name" . }}
{{- $policy := printf "%s.%s" $name .Release.Namespace -}}
# Before Kubernetes 1.37, a rollout of Parallel pods stops the next pod even while an earlier one is down, and ignores the
# disruption budget. This policy refuses that deletion, and the controller tries again.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels: {{ include "synod.labels" . }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    objectSelector:
      matchLabels: {{ include "synod.labels" . }}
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
  name: {{ $policy }}
  labels: {{ include "synod.labels" . }}
  # Once the last binding for StatefulSets is deleted, an API server no longer sees their changes until it restarts:
  # kubernetes/kubernetes issue 130887.
  annotations: { helm.sh/resource-policy: keep }
spec:
  policyName: {{ $policy }}
  # Without a namespace, this is the set in the namespace of the pod.
  paramRef: { name: {{ $name }}, parameterNotFoundAction: Allow }
  validationActions: [Deny]
{{- end }}
