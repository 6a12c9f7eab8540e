// Checks what a peer writes for itself: its Node, its pods' status, its lease, its Events.

import type { Event, PersistentVolume, Pod } from 'kubernetes-types/core/v1.d.ts';
import { LEASES_NAMESPACE } from '../../kinds/coordination/lease.ts';
import { formatObjectKey } from '../../objects/store/object-keys.ts';
import { projectedSources } from '../../kinds/certificates/certificate-kinds.ts';
import type { ObjectTypes, Stored } from '../../kinds/kinds.ts';
import { foreignReference, isMirror } from '../../kinds/pod/mirror-pod.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { isSameBut, markedAs, type ProposedObject } from '../../objects/store/proposed-writes.ts';
import { holdersOf, isCutOff, withHolders } from '../../objects/storage/volume-holders.ts';
import {
  claimNamesOf,
  isKeptBy,
  nodeOfLocalVolume,
  SELECTED_NODE,
} from '../../objects/storage/volume-claims.ts';

type View = Pick<ObjectView, 'get' | 'podsOnNode'>;

/** Returns why the peer with the Node `node` may not write this for itself. */
export function refuseOwn(node: string, object: ProposedObject, view: View): string | undefined {
  return isOwn(node, object, view)
    ? undefined
    : `node ${node} may not ${object.type} ${formatObjectKey(object.key)} on its own behalf`;
}

function isOwn(node: string, object: ProposedObject, view: View): boolean {
  const { type, key, before, after } = object;
  switch (key.kind) {
    case 'CSINode':
    case 'Node':
      return key.name === node;
    case 'Lease':
      return key.namespace === LEASES_NAMESPACE && key.name === node;
    case 'Event':
      // A repeated Event keeps its source.
      return type !== 'delete' && ((before() ?? after()) as Event).source?.host === node;
    case 'Pod': {
      const pod = before() as Pod | undefined;
      if (type === 'create') return isOwnMirror(node, after() as Pod);
      if (pod === undefined || pod.spec?.nodeName !== node) return false;
      if (type === 'delete' || object.isOfStatus()) return true;
      // The pod has ended, and only a finalizer still keeps it.
      return isSameBut(after()!, markedAs(after()!, pod));
    }
    case 'PodCertificateRequest':
      return isOwnRequest(node, object, view);
    case 'PersistentVolume':
      return isOwnVolume(node, object, view) || isOwnHold(node, object, view);
    case 'PersistentVolumeClaim':
      // A node may report that the file system of a claim's volume has been expanded.
      return (
        type === 'update' &&
        object.isOfStatus() &&
        view
          .podsOnNode(node)
          .some(
            (pod) =>
              pod.metadata.namespace === key.namespace && claimNamesOf(pod).includes(key.name),
          )
      );
    default:
      return false;
  }
}

/**
 * Signers trust a certificate request's claims about its pod. So a node may request certificates only for its own pods,
 * and only the certificates that their specs ask for.
 */
function isOwnRequest(
  node: string,
  { type, key, before, after }: ProposedObject,
  view: View,
): boolean {
  const { spec, status = {} } = (before() ?? after()) as ObjectTypes['PodCertificateRequest'];
  if (spec?.nodeName !== node || type === 'update') return false;
  if (type === 'delete') return true;
  const pod = view.get('Pod', key.namespace, spec.podName);
  const account = view.get('ServiceAccount', key.namespace, spec.serviceAccountName);
  return (
    Object.keys(status).length === 0 &&
    pod?.metadata.uid === spec.podUID &&
    pod.spec?.nodeName === node &&
    !isMirror(pod) &&
    (pod.spec.serviceAccountName ?? 'default') === spec.serviceAccountName &&
    account?.metadata.uid === spec.serviceAccountUID &&
    view.get('Node', '', node)?.metadata.uid === spec.nodeUID &&
    projectedSources(pod.spec.volumes).some(
      ({ podCertificate }) => podCertificate?.signerName === spec.signerName,
    )
  );
}

/**
 * A node may report whether it has a volume mounted, and may take it over from nodes that have certainly stopped
 * writing.
 */
function isOwnHold(
  node: string,
  { type, before, after }: ProposedObject,
  view: Pick<ObjectView, 'get'>,
): boolean {
  if (type !== 'update') return false;
  const [old, next] = [before(), after()] as [Stored<'PersistentVolume'>, PersistentVolume];
  const held = holdersOf(old);
  const holders = holdersOf(next);
  if (!isSameBut(next, withHolders(old, holders))) return false;
  return (
    holders.every((name) => name === node || held.includes(name)) &&
    held.every((name) => name === node || holders.includes(name) || isCutOff(view, old, name))
  );
}

/** A node creates volumes for claims that selected it, and releases them when their claim is deleted. */
function isOwnVolume(
  node: string,
  { type, before, after }: ProposedObject,
  view: Pick<ObjectView, 'get'>,
): boolean {
  const volume = (before() ?? after()) as PersistentVolume;
  if (nodeOfLocalVolume(volume) !== node) return false;
  const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  const hasClaim = claim !== undefined && isKeptBy(volume, claim);
  if (type === 'create') return hasClaim && claim.metadata.annotations?.[SELECTED_NODE] === node;
  const next = after();
  const isLetGo =
    next === undefined || isSameBut(next, { ...volume, metadata: next.metadata ?? {} });
  return !hasClaim && isLetGo;
}

/** Whether this is a mirror pod of a static pod on that node, without references to objects of the zone. */
export const isOwnMirror = (node: string, pod: Readonly<Pod>): boolean =>
  isMirror(pod) && pod.spec?.nodeName === node && foreignReference(pod) === undefined;
