// The shape of an entry in the catalogue of faults, and builders for its manifests.

export interface Fault {
  /** Also the namespace. */
  readonly name: string;
  readonly objects: readonly object[];
  /** A script that breaks the objects once they work. `$NS` is the namespace. */
  readonly breaks?: string;
  /** What a user asks `skein why` about. Default: deployment/web. */
  readonly asked?: string;
  /** The object at fault, as KIND/NAME. Default: Deployment/web. */
  readonly subject?: string;
  readonly rule: string;
  /** Every output must say this. */
  readonly says: RegExp;
  /** The objects that suffer from it, as KIND/NAME. */
  readonly affects?: readonly string[];
  readonly isNotAlerted?: boolean;
  /** The index of the remedy that the user takes. Default: the first. */
  readonly remedy?: number;
  /** For a remedy that opens an editor: what the user changes, as a sed script. */
  readonly edits?: string;
}

export const IMAGE = 'busybox:uclibc';
export const sh = (script: string): object => ({ command: ['sh', '-c', script] });

const SERVER = sh('echo ok > /tmp/index.html; exec httpd -f -p 8080 -h /tmp');

export const object = (
  apiVersion: string,
  kind: string,
  name: string,
  content: object = {},
): object => ({
  apiVersion,
  kind,
  metadata: { name },
  ...content,
});

export const template = (container: object = {}, pod: object = {}): object => ({
  metadata: { labels: { app: 'web' } },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [
      { name: 'main', image: IMAGE, ports: [{ containerPort: 8080 }], ...SERVER, ...container },
    ],
    ...pod,
  },
});

export const web = (
  container: object = {},
  pod: object = {},
  spec: object = {},
  kind = 'Deployment',
): object =>
  object('apps/v1', kind, 'web', {
    spec: {
      selector: { matchLabels: { app: 'web' } },
      template: template(container, pod),
      ...spec,
    },
  });

export const service = (spec: object = {}): object =>
  object('v1', 'Service', 'web', {
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }], ...spec },
  });

export function ingress(name: string, backend = 'web', number = 80, spec: object = {}): object {
  const paths = [
    { path: '/', pathType: 'Prefix', backend: { service: { name: backend, port: { number } } } },
  ];
  const rules = [{ host: `${name}.example.org`, http: { paths } }];
  return object('networking.k8s.io/v1', 'Ingress', 'web', { spec: { rules, ...spec } });
}

export const claim = (spec: object = {}): object =>
  object('v1', 'PersistentVolumeClaim', 'data', {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Mi' } }, ...spec },
  });

/** A Deployment that mounts this volume. */
export const mounting = (volume: object, kind?: string): object =>
  web(
    { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    { volumes: [{ name: 'data', ...volume }] },
    {},
    kind,
  );

export const CLAIMED = { persistentVolumeClaim: { claimName: 'data' } };
