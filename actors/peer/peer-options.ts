// The options of a peer's composition.

import type { Taint } from 'kubernetes-types/core/v1.d.ts';
import type { PeerId } from '../../mesh/index.ts';
import type { OpenedParts } from '../resources/peer-parts.ts';
import type { SafeMode } from './crash-history.ts';
import type { NodeSettings } from '../node/containers/node-status/node-object.ts';

/** Timeouts that a simulation changes, so that long outages cost less CPU time. */
export interface PeerTimeouts {
  /** After how long an unreachable or misplaced standby is replaced. */
  readonly standbyMs?: number;
  /** The shortest term of a duty's lease. Renewals are most of an idle peer's work. */
  readonly dutyLeaseMs?: number;
}

export interface PeerOptions extends NodeSettings {
  readonly name: string;
  readonly zone: string;
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  /** Whether this peer creates the zone, unless a Raft log already exists on disk. */
  readonly isFounder: boolean;
  /** The zone was stopped, and its data is migrated if it is too old for this release to serve. */
  readonly mayMigrate?: boolean;
  /** A witness votes and stores the log. It has no Node, runs no pods and serves no Services. */
  readonly isWitness?: boolean;
  /** Whether pods are kept from the cloud's metadata service. */
  readonly blocksMetadata?: boolean | undefined;
  /** If false, the peer takes only the duties that the API itself needs. */
  readonly hasControllers?: boolean;
  /** Whether Nodes that no peer has registered are left as they are. By default they count as lost. */
  readonly sparesForeignNodes?: boolean;
  /** Set if the last run did not end cleanly: how many runs in a row are known to have crashed. */
  readonly crashesBefore?: number | undefined;
  /** Set after a crash loop: the peer serves the log and the API, and only renews the leases of its pods. */
  readonly safeMode?: SafeMode | undefined;
  /** The peers to contact first, besides those in the address book. */
  readonly introductions: readonly {
    readonly peer: PeerId;
    readonly addresses: readonly string[];
  }[];
  /** The URL of this peer's API, `https://host:port`, which other peers learn. */
  readonly api: () => string;
  /** Called as soon as the log is open, before this peer registers its Node. Admission becomes active here. */
  readonly onParts?: (deps: OpenedParts) => Promise<void>;
  readonly timeouts?: PeerTimeouts | undefined;
  /** Aborts the start. */
  readonly signal?: AbortSignal;
}
