# An account for Prometheus: it may find what runs here and read what it measures, and nothing else.
#
#     kubectl apply -f access.yaml
#     kubectl create token prometheus --duration=24h > token
#     kubectl get configmap kube-root-ca.crt -o 'jsonpath={.data.ca\.crt}' > authority.pem
#     prometheus --config.file=prometheus.yaml
#
# `skein token create --api` makes a token that may do more.
apiVersion: v1
kind: ServiceAccount
metadata: { name: prometheus, namespace: default }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: prometheus }
rules:
  - apiGroups: ['', discovery.k8s.io]
    resources: [nodes, services, endpoints, endpointslices, pods]
    verbs: [get, list, watch]
  - { apiGroups: [''], resources: [services/proxy], verbs: [get] }
  - { nonResourceURLs: [/metrics], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: prometheus }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus }
subjects: [{ kind: ServiceAccount, name: prometheus, namespace: default }]
