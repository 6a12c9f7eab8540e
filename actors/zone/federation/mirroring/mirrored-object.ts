// Builds a mirrored object: merges the home zone's fields with the fields that each zone owns. Pure.

import type {
  Namespace,
  PersistentVolumeClaim,
  Service,
  ServiceSpec,
} from 'kubernetes-types/core/v1.d.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { isCustom } from '../../../kinds/kinds.ts';
import type { KindId, KubernetesObject, ObjectTypes } from '../../../kinds/kinds.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { mirrorModeOf } from '../../../objects/federation/mirrored-kinds.ts';

/** Written by the controllers of each zone. */
const OWN_ANNOTATIONS = [
  'deployment.kubernetes.io/',
  'pv.kubernetes.io/',
  'volume.kubernetes.io/',
  'volume.beta.kubernetes.io/storage-provisioner',
];
const isOwn = ([name]: readonly [string, string]): boolean =>
  OWN_ANNOTATIONS.some((prefix) => name.startsWith(prefix));

type Annotations = Readonly<Record<string, string>>;

function annotationsOf(told: Annotations = {}, here: Annotations = {}): Annotations | undefined {
  const all = [
    ...Object.entries(told).filter((one) => !isOwn(one)),
    ...Object.entries(here).filter(isOwn),
  ];
  return all.length === 0 ? undefined : Object.fromEntries(all);
}

/**
 * Owner references are left to the home zone, which decides when an object is deleted. Finalizers belong to the local
 * controllers.
 */
function metadataOf(told: ObjectMeta, here: ObjectMeta): ObjectMeta {
  const { resourceVersion: _version, ownerReferences: _owners, finalizers: _kept, ...said } = told;
  const { resourceVersion, ownerReferences, finalizers, uid = told.uid } = here;
  const annotations = annotationsOf(told.annotations, here.annotations);
  const next = { ...said, uid, annotations, resourceVersion, ownerReferences, finalizers };
  return Object.fromEntries(
    Object.entries(next).filter(([, value]) => value !== undefined),
  ) as ObjectMeta;
}

/** Each zone allocates its own addresses and ports. A headless Service is headless in every zone. */
function serviceSpec(told: ServiceSpec, here: ServiceSpec | undefined): ServiceSpec {
  const { clusterIP, clusterIPs, healthCheckNodePort: _port, ipFamilies: _here, ...said } = told;
  const own =
    clusterIP === 'None'
      ? { clusterIP, clusterIPs }
      : here?.clusterIP === 'None'
        ? {}
        : { clusterIP: here?.clusterIP, clusterIPs: here?.clusterIPs };
  const ports = told.ports?.map(({ nodePort, ...port }) => {
    const known = here?.ports?.find(({ name, port: number }) =>
      port.name === undefined ? number === port.port : name === port.name,
    );
    const kept = here === undefined ? nodePort : known?.nodePort;
    return kept === undefined ? port : { ...port, nodePort: kept };
  });
  // This zone may have fewer IP families than the home zone.
  const ipFamilyPolicy =
    told.ipFamilyPolicy === 'RequireDualStack' ? 'PreferDualStack' : told.ipFamilyPolicy;
  const families = { ipFamilyPolicy, ipFamilies: here?.ipFamilies };
  const spec = { ...said, ...families, ...own, ports };
  return Object.fromEntries(
    Object.entries(spec).filter(([, value]) => value !== undefined),
  ) as ServiceSpec;
}

/** The part of the spec that the home zone decides. */
function homeOwnedSpec(kind: KindId, told: KubernetesObject, here: KubernetesObject | undefined) {
  if (kind === 'Service') {
    const spec = serviceSpec((told as Service).spec ?? {}, (here as Service | undefined)?.spec);
    return { ...told, spec };
  }
  if (kind === 'PersistentVolumeClaim') {
    const { volumeName: _volume, ...said } = (told as PersistentVolumeClaim).spec ?? {};
    const volumeName = (here as PersistentVolumeClaim | undefined)?.spec?.volumeName;
    return { ...told, spec: { ...said, ...(volumeName === undefined ? {} : { volumeName }) } };
  }
  if (kind === 'Namespace') {
    const { spec: _theirs, ...said } = told as Namespace;
    const { spec } = (here ?? {}) as Namespace;
    return spec === undefined ? said : { ...said, spec };
  }
  return told;
}

/**
 * The next state of the mirrored object, prepared as if a user had written it here. `here` is its current state.
 * Returns an error message if the object is invalid here, which can happen between versions.
 */
export function mirrorOf(
  kind: KindId,
  told: KubernetesObject,
  here: KubernetesObject | undefined,
): ObjectTypes[KindId] | string {
  const metadata = metadataOf(told.metadata ?? {}, here?.metadata ?? {});
  // No controller acts on the object here, so it is only displayed.
  if (isCustom(kind) || mirrorModeOf(kind) === 'home') return { ...told, metadata };
  const creation = { nowMs: 0, uid: metadata.uid ?? '' };
  const given = { ...homeOwnedSpec(kind, told, here), metadata };
  const prepared = prepareCreate(kind, given, creation, 'Ignore');
  if (!prepared.ok) return prepared.message;
  const { status, ...object } = prepared.object as KubernetesObject & { readonly status?: unknown };
  const own = (here as { readonly status?: unknown } | undefined)?.status ?? status;
  const { finalizers } = object.metadata ?? {};
  const kept = here === undefined && finalizers !== undefined ? { finalizers } : {};
  return {
    ...object,
    metadata: { ...metadata, ...kept },
    ...(own === undefined ? {} : { status: own }),
  };
}
