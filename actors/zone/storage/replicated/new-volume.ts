// Provisions the volume for a claim of the class `replicated`: on two machines, one of which runs the first pod. Pure.

import type { PersistentVolume, PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  affinityTo,
  REPLICAS_FINALIZER,
  REPLICAS_ON_KEY,
  REPLICATED_PROVISIONER,
  replicatedPath,
  replicatedRefusal,
} from '../../../objects/storage/replicated-volumes.ts';
import {
  localVolumeName,
  PROVISIONED_BY,
  referenceTo,
  SELECTED_NODE,
  storageBytes,
  storageClassOf,
  VOLUME_PROTECTION,
  volumeStatus,
} from '../../../objects/storage/volume-claims.ts';
import { trashSource } from '../../../objects/storage/volume-trash.ts';
import { NO_PLAN, type Moment, type Plan } from '../../duties/controller.ts';
import { replicaCandidates, freeStorage, obstacle, suitabilityFor } from './replica-placement.ts';
import { initialData, type InitialData } from './data-source.ts';
import { newRecord } from './new-record.ts';

type Claim = Stored<'PersistentVolumeClaim'>;

/** The retry interval, needed because changes of machines and disks do not trigger the claim's reconciliation. */
const RETRY_MS = 60_000;

/** Whether the claim waits for a replicated volume. */
export function isOpenClaim(view: Pick<ObjectView, 'get'>, claim: Claim): boolean {
  const isOpen = claim.status?.phase !== 'Bound' && (claim.spec?.volumeName ?? '') === '';
  const storageClass = view.get('StorageClass', '', storageClassOf(claim));
  return isOpen && !isEnding(claim) && storageClass?.provisioner === REPLICATED_PROVISIONER;
}

export function provide(
  view: ObjectView,
  records: StoreView,
  claim: Claim,
  { nowMs, random }: Moment,
): Plan {
  if (!isOpenClaim(view, claim)) return NO_PLAN;
  const refusal = replicatedRefusal(claim);
  if (refusal !== undefined) return refuse(claim, refusal);
  const name = localVolumeName(claim);
  const node = claim.metadata.annotations?.[SELECTED_NODE];
  if (node === undefined || view.get('PersistentVolume', '', name) !== undefined) return NO_PLAN;
  const data = initialData(view, records, claim);
  if (typeof data === 'string') return refuse(claim, data);
  const sizeBytes = storageBytes(claim.spec?.resources?.requests);
  const chosen = nodesFor(view, records, claim, node, data);
  if (typeof chosen === 'string') return refuse(claim, chosen);
  const also = newRecord(view, records, { name, sizeBytes, nodes: chosen, data }, random);
  if (typeof also === 'string') return refuse(claim, also);
  const policy = view.get('StorageClass', '', storageClassOf(claim))?.reclaimPolicy ?? 'Delete';
  const current = data === undefined ? chosen : [chosen[0]];
  const prepared = prepareCreate(
    'PersistentVolume',
    replicatedVolume(name, claim, { nodes: chosen, current, reclaimPolicy: policy }),
    {
      nowMs,
      uid: randomUuid(random),
    },
  );
  if (!prepared.ok) return refuse(claim, prepared.message);
  const status = volumeStatus(prepared.object, 'Available', nowMs);
  return {
    writes: [{ type: 'create', kind: 'PersistentVolume', object: { ...prepared.object, status } }],
    also,
    notes: [
      {
        kind: 'PersistentVolumeClaim',
        about: claim,
        type: 'Normal',
        reason: 'ProvisioningSucceeded',
        message: `Successfully provisioned volume ${name} on ${chosen.join(' and ')}`,
      },
    ],
  };
}

/** Creates the record of an undeleted volume, whose first replica is the file in the trash of `node`. */
export function provideUndeleted(
  view: ObjectView,
  records: StoreView,
  about: Stored<'PersistentVolume'>,
  { node, id }: { readonly node: string; readonly id: string },
  { random }: Moment,
): Plan {
  const { name } = about.metadata;
  const sizeBytes = storageBytes(about.spec?.capacity);
  const { nodes, others } = replicaCandidates(view, records, sizeBytes, node);
  const data = { volume: trashSource(id), sizeBytes, nodes: [node] };
  const also =
    nodes[0] === undefined
      ? `the volume needs a second machine beside ${node}. ${others}`
      : newRecord(view, records, { name, sizeBytes, nodes: [node, nodes[0]], data }, random);
  if (typeof also !== 'string') return { writes: [], also };
  const note = { type: 'Warning', reason: 'UndeleteFailed', message: also } as const;
  const notes = [{ kind: 'PersistentVolume', about, ...note } as const];
  return { writes: [], notes, requeueAfterMs: RETRY_MS };
}

/** The machine of the first pod, and another one. If there is a data source, the first machine already has it. */
function nodesFor(
  view: ObjectView,
  records: StoreView,
  { metadata, spec }: Claim,
  node: string,
  data: InitialData | undefined,
): readonly [string, string] | string {
  const sizeBytes = storageBytes(spec?.resources?.requests);
  const freeOn = freeStorage(view, records);
  const whyNot = (name: string): string | undefined => {
    const machine = view.get('Node', '', name);
    return machine === undefined
      ? 'it no longer exists'
      : obstacle(machine, freeOn(machine) >= sizeBytes);
  };
  const why = whyNot(node);
  if (why !== undefined) {
    return `node ${node}, which was selected for the pod, cannot hold a volume replica: ${why}`;
  }
  if (data !== undefined && !data.nodes.includes(node)) {
    const first = data.nodes.find((name) => whyNot(name) === undefined);
    return first === undefined
      ? `${data.nodes.join(' and ')}, where the source data is, cannot hold a volume replica: ${whyNot(data.nodes[0]!)}`
      : [first, node];
  }
  const { nodes, others } = replicaCandidates(
    view,
    records,
    sizeBytes,
    node,
    suitabilityFor(view, metadata.namespace, metadata.name),
  );
  const [other] = nodes;
  if (other !== undefined) return [node, other];
  const detail = others === '' ? 'there is no other machine' : others;
  return `the volume needs two machines, and only ${node} can hold a replica. ${detail}`;
}

const refuse = (about: Claim, message: string): Plan => ({
  writes: [],
  notes: [
    {
      kind: 'PersistentVolumeClaim',
      about,
      type: 'Warning',
      reason: 'ProvisioningFailed',
      message,
    },
  ],
  requeueAfterMs: RETRY_MS,
});

interface ReplicatedVolumeFields {
  readonly nodes: readonly string[];
  readonly current: readonly string[];
  readonly reclaimPolicy: string;
}

export const replicatedVolume = (
  name: string,
  claim: Readonly<PersistentVolumeClaim>,
  { nodes, current, reclaimPolicy }: ReplicatedVolumeFields,
): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: {
    name,
    annotations: {
      [PROVISIONED_BY]: REPLICATED_PROVISIONER,
      [REPLICAS_ON_KEY]: nodes.join(),
    },
    finalizers: [VOLUME_PROTECTION, REPLICAS_FINALIZER],
  },
  spec: {
    capacity: { storage: claim.spec?.resources?.requests?.['storage'] ?? '0' },
    accessModes: [...(claim.spec?.accessModes ?? [])],
    persistentVolumeReclaimPolicy: reclaimPolicy,
    storageClassName: storageClassOf(claim),
    volumeMode: 'Filesystem',
    local: { path: replicatedPath(name) },
    claimRef: referenceTo(claim),
    nodeAffinity: affinityTo(current),
  },
});
