// Turns the objects of a namespace's backup into a copy that cannot affect anything outside itself. Pure.
//
// Kinds and volume types are listed if they are harmless, so that new ones are left out.

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type {
  Container,
  PersistentVolumeClaim,
  Pod,
  PodSpec,
  Secret,
  Service,
  Volume,
} from 'kubernetes-types/core/v1.d.ts';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.d.ts';
import type { ApiObject } from '../client/watch.ts';

/** The annotation of a copy's namespace: `NAMESPACE BACKUP`. */
export const COPY_OF = 'skein.dev/copy-of';
const POD_SECURITY_LABELS = 'pod-security.kubernetes.io/';
const PLAIN_KINDS = ['ConfigMap', 'Secret', 'ServiceAccount', 'LimitRange'];
const TEMPLATE_KINDS = ['Deployment', 'StatefulSet', 'ReplicaSet', 'ReplicationController'];
const OWN_VOLUME_TYPES = [
  'configMap',
  'secret',
  'emptyDir',
  'downwardAPI',
  'projected',
  'persistentVolumeClaim',
  'image',
];
const BUILT_IN_GROUPS = ['v1', 'apps/v1'];

export interface CopyPlan {
  readonly into: string;
  readonly origin: string;
  /** The names of workloads that are left out. */
  readonly skipped: readonly string[];
  /** The class of each claim or claim template. */
  readonly classOf: (claim: string) => string;
  readonly imageOf: (image: string) => string;
  /** For the namespace and its claims. */
  readonly labels: Readonly<Record<string, string>>;
}

export interface IsolatedCopy {
  /** Both must exist before the others. */
  readonly namespace: ApiObject;
  readonly policy: NetworkPolicy;
  readonly objects: readonly ApiObject[];
  /** KIND/NAME of what the copy lacks. */
  readonly leftOut: readonly string[];
}

function isolatedContainer(
  { ports, securityContext, image, ...container }: Container,
  plan: CopyPlan,
): Container {
  const { privileged: _privileged, capabilities, ...context } = securityContext ?? {};
  const { claims: _devices, ...resources } = container.resources ?? {};
  // These would let a container leave its network, or reach the machine's disks.
  const add = capabilities?.add?.filter(
    (name) =>
      !/^(CAP_)?(ALL|SYS_ADMIN|SYS_MODULE|SYS_RAWIO|NET_ADMIN|DAC_READ_SEARCH)$/i.test(name),
  );
  return {
    ...container,
    resources,
    ...(image !== undefined && { image: plan.imageOf(image) }),
    ...(ports && { ports: ports.map(({ hostPort: _port, hostIP: _address, ...port }) => port) }),
    ...(container.volumeMounts && {
      volumeMounts: container.volumeMounts.map(
        ({ mountPropagation: _propagation, ...mount }) => mount,
      ),
    }),
    ...(securityContext && {
      securityContext: {
        ...context,
        ...(capabilities && { capabilities: { ...capabilities, ...(add && { add }) } }),
      },
    }),
  };
}

const isolatedVolume = (volume: Volume): Volume =>
  OWN_VOLUME_TYPES.some((type) => type in volume) ? volume : { name: volume.name, emptyDir: {} };

function isolatedPod(spec: PodSpec, plan: CopyPlan): PodSpec {
  const {
    hostNetwork: _network,
    hostPID: _pids,
    hostIPC: _ipc,
    resourceClaims: _devices,
    ...shared
  } = spec;
  // A copy must not preempt the original.
  const {
    priority: _priority,
    priorityClassName: _class,
    preemptionPolicy: _policy,
    ...kept
  } = shared;
  return {
    ...kept,
    containers: spec.containers.map((container) => isolatedContainer(container, plan)),
    ...(spec.initContainers && {
      initContainers: spec.initContainers.map((container) => isolatedContainer(container, plan)),
    }),
    ...(spec.volumes && { volumes: spec.volumes.map(isolatedVolume) }),
  };
}

/** It gets a new volume of Skein's own, whatever the original was bound to. */
function isolatedClaim(
  { metadata = {}, spec = {} }: PersistentVolumeClaim,
  plan: CopyPlan,
): PersistentVolumeClaim {
  const name = metadata.name ?? '';
  return {
    metadata: { name, labels: { ...metadata.labels, ...plan.labels } },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: plan.classOf(name),
      resources: { requests: { storage: spec.resources?.requests?.['storage'] ?? '1Gi' } },
      ...(spec.volumeMode !== undefined && { volumeMode: spec.volumeMode }),
    },
  };
}

function isolatedService({ spec = {} }: Service): NonNullable<Service['spec']> {
  const { selector, clusterIP, publishNotReadyAddresses, sessionAffinity, ports } = spec;
  if (spec.type === 'ExternalName') return spec;
  const own = {
    selector,
    clusterIP,
    publishNotReadyAddresses,
    sessionAffinity,
    ports: ports?.map(({ nodePort: _port, ...port }) => port),
  };
  return Object.fromEntries(Object.entries(own).filter(([, value]) => value !== undefined));
}

/** Undefined for an object that the copy must not have. */
function isolated(object: ApiObject, plan: CopyPlan): object | undefined {
  const { kind = '', apiVersion = '', metadata } = object;
  const typed: object = object;
  const isSkipped = plan.skipped.includes(metadata?.name ?? '');
  if (
    !BUILT_IN_GROUPS.includes(apiVersion) ||
    (typed as Secret).type === 'kubernetes.io/service-account-token'
  )
    return undefined;
  if (PLAIN_KINDS.includes(kind)) return object;
  if (kind === 'Service') return { ...object, spec: isolatedService(typed) };
  if (kind === 'PersistentVolumeClaim') return { apiVersion, kind, ...isolatedClaim(typed, plan) };
  if (kind === 'Pod') {
    const spec = (typed as Pod).spec!;
    // Like a Job, it would do its task again.
    return isSkipped || (spec.restartPolicy ?? 'Always') !== 'Always'
      ? undefined
      : { ...object, spec: isolatedPod(spec, plan) };
  }
  if (!TEMPLATE_KINDS.includes(kind) || isSkipped) return undefined;
  const { template, volumeClaimTemplates: claims, ...spec } = (typed as StatefulSet).spec!;
  return {
    ...object,
    spec: {
      ...spec,
      template: { ...template, spec: isolatedPod(template.spec!, plan) },
      ...(claims && { volumeClaimTemplates: claims.map((claim) => isolatedClaim(claim, plan)) }),
    },
  };
}

export function isolatedCopy(objects: readonly ApiObject[], plan: CopyPlan): IsolatedCopy {
  const { into, origin } = plan;
  const original = objects.find(({ kind }) => kind === 'Namespace');
  const security = Object.entries(original?.metadata?.labels ?? {}).filter(([key]) =>
    key.startsWith(POD_SECURITY_LABELS),
  );
  const copies = objects
    .filter((object) => object !== original)
    .map((object) => ({ object, copy: isolated(object, plan) }));
  const own = [{ podSelector: {} }];
  return {
    namespace: {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: {
        name: into,
        labels: { ...Object.fromEntries(security), ...plan.labels },
        annotations: { [COPY_OF]: origin },
      },
    },
    policy: {
      metadata: { name: 'skein-isolated-copy', namespace: into },
      spec: {
        podSelector: {},
        policyTypes: ['Ingress', 'Egress'],
        ingress: [{ from: own }],
        egress: [{ to: own }],
      },
    },
    objects: copies.flatMap(({ copy }) =>
      copy === undefined
        ? []
        : {
            ...copy,
            metadata: { ...(copy as ApiObject).metadata, namespace: into, finalizers: [] },
          },
    ),
    leftOut: copies
      .filter(({ copy }) => copy === undefined)
      .map(({ object }) => `${object.kind}/${object.metadata?.name}`),
  };
}
