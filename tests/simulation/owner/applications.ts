// The owner's applications. `pg` is a StatefulSet; every other name is a Deployment with a claim, as Compose makes it.

export const NAMESPACE = 'shop';
export const MOUNT_PATH = '/data';

export const isStatefulSet = (app: string): boolean => app === 'pg';
export const claimNameOf = (app: string): string => (isStatefulSet(app) ? `data-${app}-0` : app);
export const workloadOf = (app: string): string =>
  `${isStatefulSet(app) ? 'statefulset' : 'deployment'}/${app}`;
export const appOfPod = (podName: string): string => podName.slice(0, podName.indexOf('-'));

export const claimPathOf = (app: string): string =>
  `/api/v1/namespaces/${NAMESPACE}/persistentvolumeclaims/${claimNameOf(app)}`;

const CLAIM_SPEC = {
  accessModes: ['ReadWriteOnce'],
  storageClassName: 'geo-replicated',
  resources: { requests: { storage: '1Mi' } },
};

export const claimManifest = (app: string): object => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: claimNameOf(app) },
  spec: CLAIM_SPEC,
});

export function workloadManifest(app: string): object {
  const labels = { app };
  const volumeMounts = [{ name: 'data', mountPath: MOUNT_PATH }];
  const pod = {
    // The container ignores the stop signal, so it writes until it is killed.
    containers: [{ name: 'main', image: 'none', command: ['simulate', 'stubborn'], volumeMounts }],
    terminationGracePeriodSeconds: 2,
  };
  const manifest = (kind: string, spec: object, podSpec: object): object => ({
    apiVersion: 'apps/v1',
    kind,
    metadata: { name: app },
    spec: {
      replicas: 1,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: podSpec },
      ...spec,
    },
  });
  if (isStatefulSet(app)) {
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: CLAIM_SPEC }];
    return manifest('StatefulSet', { volumeClaimTemplates }, pod);
  }
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: claimNameOf(app) } }];
  return manifest('Deployment', { strategy: { type: 'Recreate' } }, { ...pod, volumes });
}
