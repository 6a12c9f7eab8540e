// The catalogue of faults, first part: containers, scheduling, storage and Jobs.

import {
  claim,
  CLAIMED,
  IMAGE,
  ingress,
  mounting,
  object,
  service,
  sh,
  template,
  web,
  type Fault,
} from './fault.ts';

const CRASHES = sh('echo FATAL: no way to smtp >&2; exit 7');
const HEALS = 's/exit 7/sleep 1d/';
const probe = (action: object): object => ({ ...action, periodSeconds: 2, failureThreshold: 2 });
const variable = (valueFrom: object): object => ({ env: [{ name: 'A', valueFrom }] });
const job = (container: object, restartPolicy: string, spec: object = {}): object => ({
  backoffLimit: 0,
  template: template(container, { restartPolicy }),
  ...spec,
});

export const CONTAINER_FAULTS: readonly Fault[] = [
  {
    name: 'crash',
    objects: [web(CRASHES), service(), ingress('crash')],
    asked: 'http://crash.example.org/',
    rule: 'crashing',
    says: /exited with code 7[^]*FATAL: no way to smtp/,
    affects: ['Service/web', 'Ingress/web'],
    remedy: 1,
    edits: 's/exit 7/httpd -fp 8080/',
  },
  {
    name: 'command-ends',
    objects: [web(sh('echo bye'))],
    rule: 'crashing',
    says: /its command ends/,
    edits: 's/echo bye/sleep 1d/',
  },
  {
    name: 'no-program',
    objects: [web({ command: ['slep', '1d'] })],
    rule: 'cannot-start',
    says: /slep.*not found/,
    edits: 's/slep/sleep/',
  },
  {
    name: 'init-crash',
    objects: [web({}, { initContainers: [{ name: 'migrate', image: IMAGE, ...CRASHES }] })],
    rule: 'crashing',
    says: /init container migrate[^]*FATAL/,
    remedy: 1,
    edits: 's/exit 7/exit 0/',
  },
  {
    name: 'init-waits',
    objects: [
      web(
        {},
        {
          initContainers: [{ name: 'wait', image: IMAGE, ...sh('echo waiting for db; sleep 1d') }],
        },
      ),
    ],
    rule: 'too-few-pods',
    says: /init container wait .* has not finished[^]*waiting for db/,
    edits: 's/sleep 1d/true/',
  },
  {
    name: 'oom',
    objects: [
      web({
        ...sh('dd if=/dev/zero of=/dev/null bs=40M count=1 && exec sleep 1d'),
        resources: { limits: { memory: '32Mi' } },
      }),
    ],
    rule: 'out-of-memory',
    says: /killed at its limit of 32Mi/,
  },
  {
    name: 'wrong-image',
    objects: [web({ image: 'busybox:uclibx' })],
    rule: 'cannot-start',
    says: /image busybox:uclibx[^]*not found/,
    edits: 's/uclibx/uclibc/',
  },
  {
    name: 'invalid-image',
    objects: [web({ image: 'BusyBox:uclibc' })],
    rule: 'cannot-start',
    says: /cannot get the image BusyBox/,
    edits: 's/BusyBox/busybox/',
  },
  {
    name: 'never-pull',
    objects: [web({ image: 'nginx', imagePullPolicy: 'Never', ...sh('sleep 1d') })],
    rule: 'cannot-start',
    says: /imagePullPolicy is Never/,
    edits: 's/Never/IfNotPresent/',
  },
  {
    name: 'pull-secret',
    objects: [web({ image: 'private/shop' }, { imagePullSecrets: [{ name: 'registry' }] })],
    rule: 'cannot-start',
    says: /pull Secret registry does not exist/,
    remedy: 1,
    edits: `s|private/shop|${IMAGE}|`,
  },
  {
    name: 'no-secret',
    objects: [
      web(
        variable({ secretKeyRef: { name: 'pay', key: 'token' } }),
        {},
        { progressDeadlineSeconds: 5 },
      ),
    ],
    rule: 'cannot-start',
    says: /secret "pay" not found/,
  },
  {
    name: 'no-config',
    objects: [web({ envFrom: [{ configMapRef: { name: 'settings' } }] })],
    rule: 'cannot-start',
    says: /configmap "settings" not found/,
  },
  {
    name: 'no-key',
    objects: [
      object('v1', 'ConfigMap', 'settings'),
      web(variable({ configMapKeyRef: { name: 'settings', key: 'url' } })),
    ],
    rule: 'cannot-start',
    says: /key url in ConfigMap/,
  },
  {
    name: 'no-secret-volume',
    objects: [mounting({ secret: { secretName: 'keys' } })],
    rule: 'cannot-start',
    says: /secret "keys" not found/,
  },
  {
    name: 'no-host-path',
    objects: [mounting({ hostPath: { path: '/absent', type: 'Directory' } })],
    rule: 'cannot-start',
    says: /\/absent/,
    edits: 's|/absent|/tmp|',
  },
  {
    name: 'runs-as-root',
    objects: [web({ securityContext: { runAsNonRoot: true } })],
    rule: 'cannot-start',
    says: /will run as root/,
    edits: 's/runAsNonRoot: true/runAsUser: 1000/',
  },
  {
    name: 'readiness-port',
    objects: [web({ readinessProbe: probe({ httpGet: { port: 80 } }) })],
    rule: 'probe-failing',
    says: /readiness probe \(GET \/ at port 80\)[^]*refused/i,
  },
  {
    name: 'readiness-path',
    objects: [web({ readinessProbe: probe({ httpGet: { port: 8080, path: '/healthz' } }) })],
    rule: 'probe-failing',
    says: /GET \/healthz[^]*404/,
    edits: 's|/healthz|/|',
  },
  {
    name: 'liveness-port',
    objects: [web({ livenessProbe: probe({ tcpSocket: { port: 80 } }) })],
    rule: 'crashing',
    says: /fails its liveness probe \(port 80\)/,
  },
  {
    name: 'startup-probe',
    objects: [web({ startupProbe: probe({ exec: { command: ['ls', '/ready'] } }) })],
    rule: 'crashing',
    says: /fails its startup probe \(ls \/ready\)/,
    edits: 's|/ready|/tmp|',
  },
  {
    name: 'post-start',
    objects: [web({ lifecycle: { postStart: { exec: { command: ['ls', '/ready'] } } } })],
    rule: 'crashing',
    says: /postStart hook fails/,
    edits: 's|/ready|/tmp|',
  },
  {
    name: 'evicted',
    objects: [
      web({
        ...sh('dd if=/dev/zero of=/tmp/big bs=1M count=9; sleep 1d'),
        resources: { limits: { 'ephemeral-storage': '4Mi' } },
      }),
    ],
    rule: 'evicted',
    says: /was evicted/,
    edits: 's/4Mi/64Mi/',
  },
  {
    name: 'bad-rollout',
    objects: [web(), service()],
    breaks: `skein patch deploy/web -n $NS -p '{"spec":{"template":{"spec":{"containers":[{"name":"main","image":"busybox:2"}]}}}}'`,
    rule: 'cannot-start',
    says: /image busybox:2[^]*Roll back to revision 1/,
  },
  {
    name: 'old-template',
    objects: [web({ image: 'busybox:2' }, {}, {}, 'StatefulSet')],
    asked: 'statefulset/web',
    subject: 'StatefulSet/web',
    rule: 'cannot-start',
    says: /image busybox:2/,
    edits: 's/busybox:2/busybox:uclibc/',
  },
  {
    name: 'daemon-crash',
    objects: [web(CRASHES, { nodeSelector: { 'kubernetes.io/hostname': 'm1' } }, {}, 'DaemonSet')],
    asked: 'daemonset/web',
    subject: 'DaemonSet/web',
    rule: 'crashing',
    says: /exited with code 7/,
    remedy: 1,
    edits: HEALS,
  },
];

const antiAffinity = {
  podAntiAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      { labelSelector: { matchLabels: { app: 'web' } }, topologyKey: 'kubernetes.io/os' },
    ],
  },
};

export const PLACEMENT_FAULTS: readonly Fault[] = [
  {
    name: 'too-large',
    objects: [web({ resources: { requests: { memory: '200Gi' } } })],
    rule: 'no-room',
    says: /requests 200Gi of memory[^]*is free/,
    edits: 's/200Gi/20Mi/',
  },
  {
    name: 'node-selector',
    objects: [web({}, { nodeSelector: { disk: 'ssd' } })],
    rule: 'no-room',
    says: /no machine matches its nodeSelector disk=ssd/,
    edits: 's|disk: ssd|kubernetes.io/os: linux|',
  },
  {
    name: 'unknown-host',
    objects: [web({}, { nodeSelector: { 'kubernetes.io/hostname': 'm9' } })],
    rule: 'no-room',
    says: /waits for the machine m9/,
    edits: 's/: m9/: m1/',
  },
  {
    name: 'anti-affinity',
    // Not on m3: while that is lost, the pending replica would start, and the fault would be gone.
    objects: [
      web(
        {},
        { affinity: antiAffinity, nodeSelector: { 'kubernetes.io/hostname': 'm1' } },
        { replicas: 2 },
      ),
    ],
    rule: 'no-room',
    says: /anti-affinity/,
    edits: 's/replicas: 2/replicas: 1/',
  },
  {
    name: 'host-port',
    objects: [
      web(
        { ports: [{ containerPort: 8080, hostPort: 8099 }] },
        { nodeSelector: { 'kubernetes.io/hostname': 'm1' } },
        { replicas: 2 },
      ),
    ],
    rule: 'no-room',
    says: /free ports/,
    edits: '/hostPort/d',
  },
  {
    name: 'scheduler',
    objects: [web({}, { schedulerName: 'volcano' })],
    rule: 'no-room',
    says: /scheduler volcano/,
  },
  {
    name: 'quota',
    objects: [
      object('v1', 'ResourceQuota', 'small', { spec: { hard: { pods: '1' } } }),
      web({}, {}, { replicas: 2 }),
    ],
    rule: 'too-few-pods',
    says: /exceeded quota: small/,
    edits: `s/pods: ["']1["']/pods: "2"/`,
  },
  {
    name: 'no-account',
    objects: [web({}, { serviceAccountName: 'robot' })],
    rule: 'too-few-pods',
    says: /"robot" not found/,
  },
  {
    name: 'no-claim',
    objects: [mounting(CLAIMED)],
    rule: 'no-room',
    says: /PersistentVolumeClaim data does not exist/,
    remedy: 1,
  },
  {
    name: 'no-class',
    objects: [
      claim({ storageClassName: 'gp2' }),
      mounting(CLAIMED),
      service(),
      ingress('no-class'),
    ],
    asked: 'ingress/web',
    subject: 'PersistentVolumeClaim/data',
    rule: 'claim-unbound',
    says: /there is no StorageClass gp2/,
    affects: ['Deployment/web', 'Service/web', 'Ingress/web'],
  },
  {
    name: 'no-volume',
    objects: [claim({ storageClassName: '' })],
    asked: 'pvc/data',
    subject: 'PersistentVolumeClaim/data',
    rule: 'claim-unbound',
    says: /no persistent volumes available/,
  },
  {
    name: 'finalizer',
    objects: [
      {
        ...object('v1', 'Pod', 'web'),
        ...template(),
        metadata: { name: 'web', finalizers: ['example.org/hold'] },
      },
    ],
    breaks: 'skein delete pod web -n $NS --wait=false',
    asked: 'pod/web',
    subject: 'Pod/web',
    rule: 'stuck-terminating',
    says: /waits for the finalizer example.org\/hold/,
  },
  {
    name: 'autoscaler',
    objects: [
      web({ resources: { requests: { cpu: '100m' } } }),
      object('autoscaling/v1', 'HorizontalPodAutoscaler', 'web', {
        spec: {
          scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'webb' },
          maxReplicas: 2,
        },
      }),
    ],
    asked: 'hpa/web',
    subject: 'HorizontalPodAutoscaler/web',
    rule: 'cannot-scale',
    says: /cannot scale webb/,
    edits: 's/webb/web/',
  },
];

export const JOB_FAULTS: readonly Fault[] = [
  {
    name: 'job-fails',
    objects: [object('batch/v1', 'Job', 'web', { spec: job(CRASHES, 'Never') })],
    asked: 'job/web',
    subject: 'Job/web',
    rule: 'job-failed',
    says: /exited with code 7[^]*FATAL/,
    remedy: 1,
  },
  {
    name: 'job-deadline',
    objects: [
      object('batch/v1', 'Job', 'web', { spec: job({}, 'Never', { activeDeadlineSeconds: 5 }) }),
    ],
    asked: 'job/web',
    subject: 'Job/web',
    rule: 'job-failed',
    says: /activeDeadlineSeconds of 5/,
    remedy: 1,
  },
  {
    name: 'cron-fails',
    objects: [
      object('batch/v1', 'CronJob', 'web', {
        spec: { schedule: '* * * * *', jobTemplate: { spec: job(CRASHES, 'OnFailure') } },
      }),
    ],
    asked: 'cronjob/web',
    subject: 'CronJob/web',
    rule: 'job-failed',
    says: /CronJob cron-fails\/web failed[^]*FATAL/,
    remedy: 1,
    edits: 's/exit 7/exit 0/',
  },
];
