{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "synod.name" . }}
  labels: {{ include "synod.labels" . }}
spec:
  podSelector:
    matchLabels: {{ include "synod.labels" . }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: synod }]
      from:
        - podSelector:
            matchLabels: {{ include "synod.labels" . }}
    {{- /* A rule with an empty list would admit everybody. */}}
    {{- with .Values.networkPolicy.clients }}
    - ports: [{ port: synod }, { port: etcd }]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- with .Values.networkPolicy.observers }}
    - ports: [{ port: observe }]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
