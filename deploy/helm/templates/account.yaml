{{- if not .Values.existingSecret }}
# Lets the first pod create the Secret. It cannot read or change any Secret, and the node itself gets no token.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "synod.name" . }}
  labels: {{ include "synod.labels" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "synod.name" . }}
  labels: {{ include "synod.labels" . }}
rules:
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "synod.name" . }}
  labels: {{ include "synod.labels" . }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "synod.name" . }} }
subjects:
  - { kind: ServiceAccount, name: {{ include "synod.name" . }} }
{{- end }}
