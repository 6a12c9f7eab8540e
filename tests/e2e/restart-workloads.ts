// The workloads of peer-restart.test.ts, which together use the features of a node.

export const NODE_PORT = 30_080;

/** Sends the client's address, and then echoes what it receives. */
export const WEB = `
require('net').createServer((s) => {
  s.on('error', () => {});
  s.write(s.remoteAddress.replace('::ffff:', '') + '\\n');
  s.pipe(s);
}).listen(8080);
process.on('SIGTERM', () => process.exit());`;

/**
 * Keeps connecting to the names in TARGETS, and holds one connection to each. Prints each new result, followed by a
 * count.
 */
export const ASK = `
const net = require('net');
const seen = new Map();
const say = (text) => {
  seen.set(text, (seen.get(text) ?? 0) + 1);
  if (seen.get(text) === 1) console.log(text);
};
const once = (host, port) => {
  const socket = net.connect({ host, port: Number(port) });
  const end = (text) => { socket.destroy(); say(host + ' ' + text); setTimeout(once, 20, host, port); };
  socket.once('data', (data) => end(String(data).trim()));
  socket.once('error', (error) => end(error.code));
};
const keep = (host, port) => {
  const socket = net.connect({ host, port: Number(port) });
  socket.on('error', (error) => say('kept ' + host + ' ' + error.code)).on('close', () => say('kept ' + host + ' ended'));
  socket.on('data', () => setTimeout(() => socket.write('.'), 20));
};
for (const target of process.env.TARGETS.split(',')) {
  once(...target.split(':'));
  if (process.env.KEEPS) keep(...target.split(':'));
}
setInterval(() => console.log('round', [...seen.values()].reduce((sum, each) => sum + each, 0)), 500);
process.on('SIGTERM', () => process.exit());`;

export const pod = (image: string, name: string, node: string, code: string, env = ''): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name.split('-')[0]} } }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 1
  containers:
    - { name: main, image: ${image}, command: [node, -e, ${JSON.stringify(code)}], env: [${env}] }
---`;

export const SERVICE = `
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: web }
spec:
  podSelector: { matchLabels: { app: web } }
  ingress: [{ from: [{ podSelector: { matchLabels: { app: friend } } }] }]
---`;

export const SHOP = `
apiVersion: v1
kind: ConfigMap
metadata: { name: shop }
data: { colour: red }
---
apiVersion: v1
kind: Secret
metadata: { name: shop }
stringData: { password: sesame }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec:
  type: NodePort
  selector: { app: shop }
  ports: [{ port: 8000, targetPort: 8080, nodePort: ${NODE_PORT} }]
---
apiVersion: v1
kind: Service
metadata: { name: pooled }
spec:
  type: LoadBalancer
  selector: { app: shop }
  ports: [{ port: 8001, targetPort: 8080 }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop }
spec: { defaultBackend: { service: { name: shop, port: { number: 8000 } } } }
---`;

/** A pod with every kind of volume, container and probe, and a single writer that is fenced by a lease. */
export const shopOn = (image: string, node: string): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data-${node} }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: shop-${node}, labels: { app: shop } }
spec:
  nodeSelector: { kubernetes.io/hostname: ${node} }
  terminationGracePeriodSeconds: 1
  initContainers:
    - name: init
      image: ${image}
      command: [sh, -c, echo ${node} > /data/index.html]
      volumeMounts: [{ name: data, mountPath: /data }]
    - { name: sidecar, image: ${image}, restartPolicy: Always, command: [sh, -c, echo started; exec sleep 3600] }
  containers:
    - name: main
      image: ${image}
      command: [httpd, -f, -p, "8080", -h, /data]
      ports: [{ containerPort: 8080, hostPort: 8081 }]
      resources: { requests: { cpu: 10m }, limits: { memory: 64Mi } }
      startupProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, failureThreshold: 120 }
      readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 30 }
      livenessProbe: { exec: { command: ["true"] }, periodSeconds: 5, timeoutSeconds: 30 }
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: config, mountPath: /config }
        - { name: config, mountPath: /colour, subPath: colour }
        - { name: secret, mountPath: /secret }
        - { name: projected, mountPath: /projected }
        - { name: memory, mountPath: /memory }
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-${node} } }
    - { name: config, configMap: { name: shop } }
    - { name: secret, secret: { secretName: shop } }
    - { name: memory, emptyDir: { medium: Memory } }
    - name: projected
      projected:
        sources:
          - serviceAccountToken: { path: token }
          - downwardAPI: { items: [{ path: name, fieldRef: { fieldPath: metadata.name } }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: writer-${node} }
spec:
  selector: { matchLabels: { writer: ${node} } }
  template:
    metadata: { labels: { writer: ${node} } }
    spec:
      nodeSelector: { kubernetes.io/hostname: ${node} }
      terminationGracePeriodSeconds: 1
      containers: [{ name: main, image: ${image} }]
---`;
