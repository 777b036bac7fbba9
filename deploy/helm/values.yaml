# Build it with deploy/container/Dockerfile, and push it to your registry.
image: synod:0.1.0
imagePullSecrets: []

# The number of pods. Each needs a machine of its own.
replicas: 3
# The number of members; by default `replicas`. To shrink the cluster without a pause, lower this first, and then `replicas`.
size: null

# The limit for the size of the store. Each pod gets five times as much memory, and 256 MiB for the program.
quotaMiB: 512
cpu: "1"
storage: 20Gi
# Writes are as fast as the disk. If you have a choice, name a class of fast local disks.
storageClassName: null

# A Secret of your own, whose key `secret` has at least 16 characters. Without it, the first pod creates one.
existingSecret: null

# For a backup, whose target is set in `env`: a Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and
# optionally AWS_SESSION_TOKEN.
backupCredentialsSecret: null
# A Secret whose key `key` encrypts the backup. It may be the same Secret.
backupKeySecret: null

# Keeps a rollout from stopping a pod while another is down. Installing it needs rights for the whole cluster.
rolloutGuard: true

# For the names in the certificates.
clusterDomain: cluster.local

networkPolicy:
  enabled: true
  # Who may reach the ports of both protocols. By default, all pods of this namespace.
  clients:
    - podSelector: {}
  # Who may read the health and the metrics. By default, all pods.
  observers:
    - namespaceSelector: {}

# Further variables of the nodes, such as `SYNOD_ETCD_TLS: plain`.
env: {}
nodeSelector: {}
tolerations: []
