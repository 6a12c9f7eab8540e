apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations: { helm.sh/hook: 'post-install,post-upgrade' }
spec:
  template:
    metadata: { labels: { database: client } }
    spec:
      restartPolicy: Never
      containers:
        - name: psql
          image: postgres:15
          envFrom: [{ secretRef: { name: db } }]
          command:
            - sh
            - -c
            - until psql -h db -c 'create table if not exists orders (placed timestamp default now())'; do sleep 1; done
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report }
spec:
  schedule: '* * * * *'
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      template:
        metadata: { labels: { database: client } }
        spec:
          restartPolicy: OnFailure
          containers:
            - name: psql
              image: postgres:15
              envFrom: [{ secretRef: { name: db } }]
              command: [psql, -h, db, -c, select count(*) from orders]
