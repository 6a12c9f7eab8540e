apiVersion: v1
kind: Secret
metadata: { name: db }
stringData:
  POSTGRES_PASSWORD: '{{ .Values.password }}'
  PGPASSWORD: '{{ .Values.password }}'
  PGUSER: postgres
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { clusterIP: None, selector: { app: db }, ports: [{ name: postgres, port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: postgres
          image: postgres:15
          envFrom: [{ secretRef: { name: db } }]
          readinessProbe: { exec: { command: [pg_isready, -h, localhost] }, periodSeconds: 3 }
          volumeMounts: [{ name: data, mountPath: /var/lib/postgresql/data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: db }
spec:
  podSelector: { matchLabels: { app: db } }
  ingress: [{ from: [{ podSelector: { matchLabels: { database: client } } }], ports: [{ port: 5432 }] }]
