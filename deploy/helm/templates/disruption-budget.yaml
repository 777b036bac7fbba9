# Draining a second machine waits until the node of the first one is ready again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "synod.name" . }}
  labels: {{ include "synod.labels" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "synod.labels" . }}
