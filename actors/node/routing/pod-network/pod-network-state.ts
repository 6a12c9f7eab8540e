// The options, messages and state of the pod network actor.

import type { Store } from '../../../../consensus/index.ts';
import type { Mesh } from '../../../../mesh/index.ts';
import type { Context, Result } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Ruleset } from '../nftables/ruleset.ts';
import type { KnownPaths } from './known-paths.ts';
import type { LostMachines } from './lost-machines.ts';
import type { NetworkGate } from './network-gate.ts';
import type { LinkEntries } from './network-links.ts';
import type { OpeningOptions, OpenPodNetwork } from './open-pod-network.ts';
import type { KnownMachine, RemoteMachines } from './remote-machines.ts';
import { createWrittenElements, type WrittenElements } from './pod-elements.ts';
import type { ProbeRounds } from './probe-rounds.ts';
import type { PodPath } from './route-plan.ts';
import type { PodPathTable } from './pod-paths.ts';
import { createWrittenEntries, type WrittenEntries } from './written-entries.ts';

export interface PodNetworkOptions extends OpeningOptions {
  /** The name of this peer's Node. */
  readonly node: string;
  readonly store: Pick<Store, 'view' | 'watch'>;
  readonly view: ObjectView;
  readonly mesh: Pick<
    Mesh,
    | 'self'
    | 'member'
    | 'memberNamed'
    | 'onMember'
    | 'setFacts'
    | 'links'
    | 'openStream'
    | 'handleStream'
  >;
  /** Undefined if nftables is unusable, or another peer on this machine owns the rules. */
  readonly rules: Ruleset | undefined;
  readonly podPaths: PodPathTable;
  readonly gate: NetworkGate;
  readonly memory: PodNetworkMemory;
}

/** What was written to the kernel. It outlives a restart of the actor, as links and rules do. */
export interface PodNetworkMemory {
  entries: WrittenEntries;
  readonly elements: WrittenElements;
  /** The nodes whose paths are published. */
  readonly published: Set<string>;
}

export const createPodNetworkMemory = (): PodNetworkMemory => ({
  entries: createWrittenEntries(),
  elements: createWrittenElements(),
  published: new Set(),
});

export type PodNetworkMessage =
  /** Whether the container engine has no CNI network other than Skein's. */
  | { readonly type: 'asked'; readonly outcome: Result<boolean> }
  | { readonly type: 'ask' }
  | { readonly type: 'changed' }
  /** Writes everything again, after a failed write. */
  | { readonly type: 'rewrite' }
  | { readonly type: 'opened'; readonly outcome: Result<OpenPodNetwork> }
  | { readonly type: 'written'; readonly outcome: Result<void> }
  | { readonly type: 'test' }
  | { readonly type: 'reconcile' }
  /** The kernel's state, read when `entries` had been written. */
  | { readonly type: 'read'; readonly entries: LinkEntries; readonly outcome: Result<string> }
  /** Whether a machine whose peer is dead still answers probes. */
  | { readonly type: 'polled'; readonly machine: KnownMachine; readonly isUp: boolean }
  /** A path search or test has ended; the path is undefined if no probe came back. */
  | {
      readonly type: 'found';
      readonly known: KnownPaths;
      readonly machine: KnownMachine;
      readonly path: PodPath | undefined;
    };

export interface Working extends OpenPodNetwork {
  readonly losses: LostMachines;
  readonly known: KnownPaths;
  /** When links may be changed to new settings; undefined while no change is planned. See settings-change.ts. */
  readonly partsAtMs: number | undefined;
}

export interface PodNetworkState extends PodNetworkOptions {
  /** Tells the nftables writer that all machines are known. */
  readonly notifyKnown: () => void;
  readonly stops: readonly (() => void)[];
  /** Whether Skein manages the engine's pod network; undefined until the engine has answered. */
  isOurs: boolean | undefined;
  working: Working | undefined;
  isOpening: boolean;
  readonly machines: RemoteMachines;
  readonly rounds: ProbeRounds;
  /** The nodes whose entries may differ from what was written. */
  readonly stale: Set<string>;
  /** Whether the mailbox already has a message about changed nodes. */
  readonly inbox: { isNotified: boolean };
  /** The nodes whose paths are published once their entries are in the kernel. */
  readonly unpublished: Set<string>;
  /** Whether entries without an owner are to be reviewed once no node is stale. */
  isSweepDue: boolean;
  /** While a write runs, further changes are collected for the next one. */
  isWriting: boolean;
  /** Whether a write has failed, so that everything is written again soon. */
  isRewriteDue: boolean;
  /** The last failure, which is logged once. */
  problem: string | undefined;
  /** The node for which new settings wait, which is logged once. */
  awaited: string | undefined;
}

export type Ctx = Context<PodNetworkMessage>;

/** Reports why pods cannot reach all other pods yet. */
export function reportProblem(state: PodNetworkState, why: string, ctx: Ctx): void {
  if (state.problem !== why)
    ctx.log.warn('the pod network is not fully set up on this machine yet', { why });
  state.problem = why;
}
