# The list of peers: one name with the addresses of all pods. They must find each other before any of them can be ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "synod.name" . }}
  labels: {{ include "synod.labels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "synod.labels" . }}
  ports:
    - { name: synod, port: 4400, targetPort: synod }
---
# The address for clients of both protocols: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "synod.name" . }}-client
  labels: {{ include "synod.labels" . }}
spec:
  selector: {{ include "synod.labels" . }}
  ports:
    - { name: synod, port: 4400, targetPort: synod }
    - { name: etcd, port: 2379, targetPort: etcd }
