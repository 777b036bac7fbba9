apiVersion: v2
name: synod
description: A Synod cluster that forms and heals itself, and also serves etcd's protocol
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.31.0-0"
