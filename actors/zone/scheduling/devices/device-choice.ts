// Decides on which nodes a pod gets the devices that its claims ask for, and which ones.
//
//   allocated claim    only nodes that its devices can be used on
//   other claim        devices that are free; the first pod decides, and all of its claims are fulfilled or none

import { noWritesAfter, type Compare } from '../../../../consensus/index.ts';
import { assert } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { claimNameFor, podClaims, type PodClaim } from '../../../kinds/pod/device-claims.ts';
import { matchesNodeSelector } from '../../../kinds/pod/node-affinity.ts';
import { deviceKey } from '../../../kinds/resource/claim-status-validation.ts';
import type { AllocationResult, ClaimConsumer } from '../../../kinds/resource/device-kinds.ts';
import { DEVICE_FINALIZER, isMadeFor } from '../../../objects/scheduling/device-claims.ts';
import { finalizersOf, isEnding } from '../../../objects/finalizers.ts';
import type { ObjectWrite } from '../../../objects/objects.ts';
import { storePrefix } from '../../../objects/store/object-keys.ts';
import type { NodeView } from '../cluster-view.ts';
import type { PendingPod } from '../demand.ts';
import { allocate, type Allocated } from './allocation.ts';
import type { DeviceView } from './device-view.ts';

type Claim = Stored<'ResourceClaim'>;

/** The choice for a claim, written together with the pod's binding. */
export interface DeviceChoice {
  readonly claim: Claim;
  readonly allocation: AllocationResult;
  readonly consumer: ClaimConsumer;
  /**
   * The store revision of the decision. Devices that several nodes can use must not have been allocated elsewhere
   * since.
   */
  readonly decidedAt: number;
}

/** The choices of one batch: a device chosen for one pod is not offered to the next. */
export interface DeviceChoices {
  /** Why the pod cannot have its devices on this node, in Kubernetes' words; undefined when it can. */
  readonly refuses: (pending: PendingPod, node: NodeView) => string | undefined;
  /** Details for a refusal by `refuses`: which claim cannot be met, and what is missing. */
  readonly lackOf: (pending: PendingPod, node: NodeView) => string | undefined;
  /** Call this only for a node that was not refused. */
  readonly take: (pending: PendingPod, node: NodeView) => readonly DeviceChoice[];
}

/** The most pods that can share a claim. */
const CONSUMERS_LIMIT = 256;

export const CANNOT_ALLOCATE = 'cannot allocate all claims';

const NO_CHOICES: readonly DeviceChoice[] = [];

interface Chosen {
  readonly node: string;
  readonly allocation: AllocationResult;
  readonly consumers: number;
}

export function createDeviceChoices(devices: DeviceView): DeviceChoices {
  /** The batch's device choices, keyed by claim uid. */
  const chosen = new Map<string, Chosen>();
  const taken = new Set<string>();
  const isInUse = (device: string): boolean => taken.has(device) || devices.isInUse(device);

  const claimFor = (pod: Stored<'Pod'>, entry: PodClaim): Claim | string => {
    const { namespace, name } = pod.metadata;
    const claimName = claimNameFor(pod, entry);
    if (claimName === undefined) {
      return `waiting for dynamic resource controller to create the resourceclaims for pod "${namespace}/${name}"`;
    }
    const claim = devices.claim(namespace, claimName);
    if (claim === undefined) return `resourceclaim "${claimName}" not found`;
    if (isEnding(claim)) return `resourceclaim "${claimName}" is being deleted`;
    if (entry.resourceClaimTemplateName !== undefined && !isMadeFor(pod, claim)) {
      return `resourceclaim "${claimName}" was not created for the pod`;
    }
    const { reservedFor = [] } = claim.status ?? {};
    const consumers = chosen.get(claim.metadata.uid)?.consumers ?? reservedFor.length;
    return consumers < CONSUMERS_LIMIT ? claim : 'resourceclaim in use';
  };

  /** The pod's claims that have no devices yet, or the reason why the pod cannot run on this node. */
  const openClaims = (pod: Stored<'Pod'>, { traits }: NodeView): readonly Claim[] | string => {
    const open: Claim[] = [];
    for (const entry of podClaims(pod.spec)) {
      const claim = claimFor(pod, entry);
      if (typeof claim === 'string') return claim;
      const earlier = chosen.get(claim.metadata.uid);
      const allocation = earlier?.allocation ?? claim.status?.allocation;
      if (allocation === undefined) open.push(claim);
      else if (
        !matchesNodeSelector(allocation.nodeSelector, traits) ||
        // One transaction cannot write a claim twice, so a batch uses a newly allocated claim on one node only.
        (earlier !== undefined && earlier.node !== traits.name)
      ) {
        return 'resourceclaim not available on the node';
      }
    }
    return [...new Set(open)];
  };

  const search = (claims: readonly Claim[], { traits }: NodeView): Allocated =>
    allocate(claims, devices.poolsOn(traits), { deviceClass: devices.deviceClass, isInUse });

  return {
    refuses: ({ pod, demand }, node) => {
      if (!demand.hasDevices) return undefined;
      const open = openClaims(pod, node);
      if (typeof open === 'string') return open;
      return open.length === 0 || search(open, node).ok ? undefined : CANNOT_ALLOCATE;
    },
    lackOf: ({ pod }, node) => {
      const open = openClaims(pod, node);
      const found = typeof open === 'string' ? undefined : search(open, node);
      return found === undefined || found.ok ? undefined : found.why;
    },
    take: ({ pod, demand }, node) => {
      if (!demand.hasDevices) return NO_CHOICES;
      const open = openClaims(pod, node);
      const found = typeof open === 'string' ? undefined : search(open, node);
      const { name, uid, namespace } = pod.metadata;
      const names = new Set(podClaims(pod.spec).map((entry) => claimNameFor(pod, entry) ?? ''));
      return [...names].map((claimName): DeviceChoice => {
        const claim = devices.claim(namespace, claimName)!;
        const key = claim.metadata.uid;
        const earlier = chosen.get(key);
        const fresh = found?.ok === true ? found.results.get(claim) : undefined;
        const allocation = earlier?.allocation ?? claim.status?.allocation ?? fresh;
        assert(allocation !== undefined, `no devices for the claim ${claimName}, and not refused`);
        for (const result of fresh?.devices?.results ?? []) {
          if (result.adminAccess !== true) taken.add(deviceKey(result));
        }
        const before = earlier?.consumers ?? claim.status?.reservedFor?.length ?? 0;
        chosen.set(key, { node: node.traits.name, allocation, consumers: before + 1 });
        const consumer = { resource: 'pods', name, uid };
        return { claim, allocation, consumer, decidedAt: devices.revision };
      });
    },
  };
}

const isOnOneNode = ({ nodeSelector }: AllocationResult): boolean =>
  (nodeSelector?.nodeSelectorTerms ?? []).some(({ matchFields = [] }) => matchFields.length > 0);

/**
 * The comparisons that prevent double allocation. Node-local devices are guarded by the node's allocation record, which
 * binding compares. For devices that other nodes can use too, no ResourceClaim may have changed since the decision.
 */
export function deviceCompares(choices: readonly DeviceChoice[]): readonly Compare[] {
  const shared = choices.find(
    ({ claim, allocation }) => claim.status?.allocation === undefined && !isOnOneNode(allocation),
  );
  if (shared === undefined) return [];
  const key = storePrefix('ResourceClaim');
  return [noWritesAfter(key, shared.decidedAt)];
}

/** The updates of the chosen claims: one write per claim, listing all pods that now use it. */
export function deviceWrites(choices: readonly DeviceChoice[]): readonly ObjectWrite[] {
  const claims = new Set(choices.map(({ claim }) => claim));
  return [...claims].map((claim) => {
    const own = choices.filter((one) => one.claim === claim);
    const finalizers = [...new Set([...finalizersOf(claim), DEVICE_FINALIZER])];
    const known = (claim.status?.reservedFor ?? []).filter(
      ({ uid }) => !own.some(({ consumer }) => consumer.uid === uid),
    );
    const reservedFor = [...known, ...own.map(({ consumer }) => consumer)];
    const object = {
      ...claim,
      metadata: { ...claim.metadata, finalizers },
      status: { ...claim.status, allocation: own[0]!.allocation, reservedFor },
    };
    return { type: 'update', kind: 'ResourceClaim', object } as const;
  });
}
