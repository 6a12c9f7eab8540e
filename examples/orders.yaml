# A shop that takes orders over HTTPS, and stores them in PostgreSQL. The goal of its namespace decides the claim's class.
# docs/tutorials/failover.md uses it. Replace the host name and the password with your own.
apiVersion: v1
kind: Secret
metadata: { name: db }
stringData: { POSTGRES_PASSWORD: change-me, PGPASSWORD: change-me, PGUSER: postgres }
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { selector: { app: db }, ports: [{ port: 5432 }] }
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
          readinessProbe: { exec: { command: [pg_isready, -h, localhost] }, periodSeconds: 1 }
          volumeMounts:
            - { name: data, mountPath: /var/lib/postgresql/data }
            - { name: app, mountPath: /docker-entrypoint-initdb.d/schema.sql, subPath: schema.sql }
      volumes: [{ name: app, configMap: { name: app } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: db }
spec:
  podSelector: { matchLabels: { app: db } }
  ingress: [{ from: [{ podSelector: { matchLabels: { app: web } } }], ports: [{ port: 5432 }] }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: app }
data:
  schema.sql: |
    create table orders (id uuid primary key default gen_random_uuid(), placed timestamptz default now());
  order: |
    #!/bin/sh
    id=$(PGCONNECT_TIMEOUT=2 psql -h db -qAtc 'insert into orders default values returning id') ||
      exec printf 'Status: 503 Service Unavailable\r\n\r\n'
    printf 'Content-Type: text/plain\r\n\r\norder %s\n' "$id"
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      # BusyBox is the web server, and runs the script `order` for each request.
      initContainers:
        - name: server
          image: busybox:uclibc
          command: [cp, /bin/busybox, /tools]
          volumeMounts: [{ name: tools, mountPath: /tools }]
      containers:
        - name: web
          image: postgres:15
          command: [/tools/busybox, httpd, -f, -p, '8080', -h, /www]
          envFrom: [{ secretRef: { name: db } }]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 }
          volumeMounts:
            - { name: tools, mountPath: /tools }
            - { name: app, mountPath: /www/cgi-bin }
      terminationGracePeriodSeconds: 3
      volumes:
        - { name: tools, emptyDir: {} }
        - name: app
          configMap: { name: app, defaultMode: 0755, items: [{ key: order, path: order }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  tls: [{ hosts: [orders.apps.example.org], secretName: web-tls }]
  rules:
    - host: orders.apps.example.org
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }]
