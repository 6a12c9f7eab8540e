// Builds a mirrored object: merges the home zone's fields with the fields that each zone owns. Pure.

import type {
  Namespace,
  PersistentVolumeClaim,
  Service,
  ServiceSpec,
} from 'kubernetes-types/core/v1.d.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { VIRTUAL_IP_ADDRESSES } from '../../../kinds/core/service-annotations.ts';
import { isCustom } from '../../../kinds/kinds.ts';
import type { KindId, KubernetesObject, ObjectTypes } from '../../../kinds/kinds.ts';
import type { ServedKind, ServedKinds } from '../../../kinds/served-kinds.ts';
import { prepareCreateOf } from '../../../kinds/write-preparation.ts';
import { mirrorModeOf } from '../../../objects/federation/mirrored-kinds.ts';
import { PREVIOUS_CLASSES } from '../../../kinds/core/previous-classes.ts';
import { SHARE_WITH } from '../../../objects/federation/private-namespaces.ts';
import { raiseToFloor, SECURITY_FLOOR } from './security-floor.ts';
import { INHERITED_PREFIX } from '../../../objects/access/namespace-grants.ts';

/** The annotations that each zone's own controllers write, which are not mirrored. */
const OWN_ANNOTATIONS = [
  'deployment.kubernetes.io/',
  'pv.kubernetes.io/',
  'volume.kubernetes.io/',
  'volume.beta.kubernetes.io/storage-provisioner',
  VIRTUAL_IP_ADDRESSES,
  PREVIOUS_CLASSES,
  SECURITY_FLOOR,
  INHERITED_PREFIX,
];
const isOwn = ([name]: readonly [string, string]): boolean =>
  OWN_ANNOTATIONS.some((prefix) => name.startsWith(prefix));

type Annotations = Readonly<Record<string, string>>;

function annotationsOf(
  original: Annotations = {},
  here: Annotations = {},
): Annotations | undefined {
  const all = [
    ...Object.entries(original).filter((one) => !isOwn(one) && one[0] !== SHARE_WITH),
    ...Object.entries(here).filter(isOwn),
  ];
  return all.length === 0 ? undefined : Object.fromEntries(all);
}

/**
 * Owner references are left to the home zone, which decides when an object is deleted. Finalizers belong to the local
 * controllers.
 */
function metadataOf(original: ObjectMeta, here: ObjectMeta): ObjectMeta {
  const {
    resourceVersion: _version,
    ownerReferences: _owners,
    finalizers: _ignored,
    ...fields
  } = original;
  const { resourceVersion, ownerReferences, finalizers, uid = original.uid } = here;
  const annotations = annotationsOf(original.annotations, here.annotations);
  const next = { ...fields, uid, annotations, resourceVersion, ownerReferences, finalizers };
  return Object.fromEntries(
    Object.entries(next).filter(([, value]) => value !== undefined),
  ) as ObjectMeta;
}

/** Each zone writes its own status, so it keeps its own record of who has written it. */
function withOwnStatusManagers(metadata: ObjectMeta, here: ObjectMeta = {}): ObjectMeta {
  const { managedFields: theirs = [], ...rest } = metadata;
  const managedFields = [
    ...theirs.filter(({ subresource }) => subresource !== 'status'),
    ...(here.managedFields ?? []).filter(({ subresource }) => subresource === 'status'),
  ];
  return managedFields.length === 0 ? rest : { ...rest, managedFields };
}

/** Each zone allocates its own addresses and ports. A headless Service is headless in every zone. */
function serviceSpec(original: ServiceSpec, here: ServiceSpec | undefined): ServiceSpec {
  const {
    clusterIP,
    clusterIPs,
    healthCheckNodePort: _port,
    ipFamilies: _here,
    ...fields
  } = original;
  const own =
    clusterIP === 'None'
      ? { clusterIP, clusterIPs }
      : here?.clusterIP === 'None'
        ? {}
        : { clusterIP: here?.clusterIP, clusterIPs: here?.clusterIPs };
  const ports = original.ports?.map(({ nodePort, ...port }) => {
    const known = here?.ports?.find(({ name, port: number }) =>
      port.name === undefined ? number === port.port : name === port.name,
    );
    const retained = here === undefined ? nodePort : known?.nodePort;
    return retained === undefined ? port : { ...port, nodePort: retained };
  });
  // This zone may have fewer IP families than the home zone.
  const ipFamilyPolicy =
    original.ipFamilyPolicy === 'RequireDualStack' ? 'PreferDualStack' : original.ipFamilyPolicy;
  const families = { ipFamilyPolicy, ipFamilies: here?.ipFamilies };
  const spec = { ...fields, ...families, ...own, ports };
  return Object.fromEntries(
    Object.entries(spec).filter(([, value]) => value !== undefined),
  ) as ServiceSpec;
}

/** The part of the spec that the home zone decides. */
function homeOwnedSpec(
  kind: KindId,
  original: KubernetesObject,
  here: KubernetesObject | undefined,
) {
  if (kind === 'Service') {
    const spec = serviceSpec((original as Service).spec ?? {}, (here as Service | undefined)?.spec);
    return { ...original, spec };
  }
  if (kind === 'PersistentVolumeClaim') {
    const { volumeName: _volume, ...fields } = (original as PersistentVolumeClaim).spec ?? {};
    // A claim keeps the class of its volume, which a move in this zone may have changed.
    const { volumeName, storageClassName } =
      (here as PersistentVolumeClaim | undefined)?.spec ?? {};
    const own = { volumeName, ...(storageClassName !== undefined && { storageClassName }) };
    return { ...original, spec: { ...fields, ...(volumeName !== undefined && own) } };
  }
  if (kind === 'Namespace') {
    const { spec: _theirs, ...fields } = original as Namespace;
    const { spec } = (here ?? {}) as Namespace;
    return spec === undefined ? fields : { ...fields, spec };
  }
  return original;
}

/** The form by which this zone validates the object. A custom resource may be stored in any served version. */
function formOf(
  kinds: ServedKinds,
  kind: KindId,
  { apiVersion = '' }: KubernetesObject,
): ServedKind | undefined {
  const stored = kinds.stored(kind);
  if (stored === undefined) return undefined;
  const { group, version, plural } = stored.names;
  const given = apiVersion.split('/').at(-1)!;
  return !isCustom(kind) || given === version ? stored : kinds.at(group, given, plural);
}

/**
 * The next state of the mirrored object, prepared as if a user had written it here. `here` is its current state.
 * Returns an error message if the object is invalid here, which can happen between versions.
 */
export function mirrorOf(
  kinds: ServedKinds,
  kind: KindId,
  original: KubernetesObject,
  here: KubernetesObject | undefined,
): ObjectTypes[KindId] | string {
  const merged = metadataOf(original.metadata ?? {}, here?.metadata ?? {});
  const metadata = kind === 'Namespace' ? raiseToFloor(merged, here?.metadata ?? {}) : merged;
  // No controller in this zone acts on the object, so it is stored only for display.
  if (mirrorModeOf(kind) === 'home') return { ...original, metadata };
  const form = formOf(kinds, kind, original);
  if (form === undefined) return `this zone does not serve ${kind} as ${original.apiVersion}`;
  const creation = { nowMs: 0, uid: metadata.uid ?? '' };
  const given = { ...homeOwnedSpec(kind, original, here), metadata };
  const prepared = prepareCreateOf<KindId>(form, given, creation, 'Ignore');
  if (!prepared.ok) return prepared.message;
  const { status, ...object } = prepared.object as KubernetesObject & { readonly status?: unknown };
  // Without the subresource, the status is part of what users write.
  const local = form.strategy.hasStatus ? (here as { readonly status?: unknown } | undefined) : {};
  const own = local?.status ?? status;
  const { finalizers } = object.metadata ?? {};
  const retained = here === undefined && finalizers !== undefined ? { finalizers } : {};
  return {
    ...object,
    metadata: { ...withOwnStatusManagers(metadata, here?.metadata), ...retained },
    ...(own === undefined ? {} : { status: own }),
  };
}
