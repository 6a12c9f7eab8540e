// Sets a pod's ServiceAccount and mounts its API token.

import type { Container, Pod, ServiceAccount, Volume } from 'kubernetes-types/core/v1.d.ts';
import { randomNameSuffix } from '../../kinds/meta/meta.ts';
import type { Admission, PodAdmissionContext } from './pod-admission.ts';

/** Each namespace gets this account soon after its creation, so pods need not wait for it. */
const DEFAULT_ACCOUNT = 'default';
/** The directory in which clients look for the token. */
export const TOKEN_DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount';
/** An hour and seven seconds, as in Kubernetes: the odd number shows that a token was mounted by default. */
const TOKEN_SECONDS = 3_607;
/** rw-r--r-- */
const FILE_MODE = 0o644;

/**
 * Only a container engine can put a token where clients look for it. Plain processes of the machine would all share
 * that path, so a zone without any engine makes no tokens for pods.
 */
function hasContainers({ view }: PodAdmissionContext): boolean {
  for (const { name } of view.keys('Node')) {
    const drivers = view.get('Node', '', name)?.metadata.annotations?.['skein.dev/drivers'] ?? '';
    if (drivers.split(',').includes('cri')) return true;
  }
  return false;
}

const tokenVolume = (name: string): Volume => ({
  name,
  projected: {
    defaultMode: FILE_MODE,
    sources: [
      { serviceAccountToken: { path: 'token', expirationSeconds: TOKEN_SECONDS } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      {
        downwardAPI: {
          items: [
            { path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } },
          ],
        },
      },
    ],
  },
});

/** Mounts the ServiceAccount token. Containers that already mount a volume at the token's path keep their mount. */
function withToken(pod: Pod, admitting: PodAdmissionContext): Pod {
  const spec = pod.spec!;
  const hasOwn = ({ volumeMounts }: Container): boolean =>
    (volumeMounts ?? []).some(({ mountPath }) => mountPath === TOKEN_DIRECTORY);
  const containers = [...spec.containers, ...(spec.initContainers ?? [])];
  if (containers.every(hasOwn)) return pod;
  const name = `kube-api-access-${randomNameSuffix(admitting.random)}`;
  const mount = { name, readOnly: true, mountPath: TOKEN_DIRECTORY };
  const mounted = (container: Container): Container =>
    hasOwn(container)
      ? container
      : { ...container, volumeMounts: [...(container.volumeMounts ?? []), mount] };
  return {
    ...pod,
    spec: {
      ...spec,
      volumes: [...(spec.volumes ?? []), tokenVolume(name)],
      containers: spec.containers.map(mounted),
      ...(spec.initContainers && { initContainers: spec.initContainers.map(mounted) }),
    },
  };
}

export const withServiceAccount: Admission = (pod, admitting) => {
  const { spec, metadata } = pod;
  if (spec === undefined) return pod;
  const name = (spec.serviceAccountName ?? '') === '' ? DEFAULT_ACCOUNT : spec.serviceAccountName!;
  const namespace = metadata?.namespace ?? '';
  const account: Readonly<ServiceAccount> | undefined = admitting.view.get(
    'ServiceAccount',
    namespace,
    name,
  );
  if (account === undefined && name !== DEFAULT_ACCOUNT) {
    return `error looking up service account ${namespace}/${name}: serviceaccount "${name}" not found`;
  }
  const pullSecrets = spec.imagePullSecrets ?? account?.imagePullSecrets ?? [];
  const named: Pod = {
    ...pod,
    spec: {
      ...spec,
      serviceAccountName: name,
      serviceAccount: name,
      ...(pullSecrets.length === 0 ? {} : { imagePullSecrets: [...pullSecrets] }),
    },
  };
  const wantsToken =
    spec.automountServiceAccountToken ?? account?.automountServiceAccountToken ?? true;
  return wantsToken && hasContainers(admitting) ? withToken(named, admitting) : named;
};
