// The facts that each peer publishes about itself: versioned, signed, and spread by digests and deltas. Pure.
//
// A peer's facts are a map of key -> (value, version), and versions only grow. So a single number says up to where
// somebody knows a peer's facts, and whatever is newer is missing there (van Renesse, Scuttlebutt).
// Each peer signs all its facts at a version. A receiver must arrive at exactly these, so a peer that passes them on
// cannot change, mix, omit or roll back any.

import { failed, ok, type Result } from '../../runtime/index.ts';
import { createBucketHashes } from '../bucket-hash.ts';
import { deltasFor, missing, type DeltaBatch } from './facts-deltas.ts';
import { changedKeys, isWithinLimits, merged, originOf, tooLarge } from './facts-origin.ts';
import type { Origin } from './facts-origin.ts';
import type { NodeFacts } from '../mesh.ts';
import type { PeerSigner } from '../identity/peer-signer.ts';
import { signedBytes, type FactEntry, type FactsDelta, type FactsVersion } from './signed-facts.ts';
import type { PeerId } from '../transport.ts';

export interface FactsOutcome {
  /** The peers with changed facts, and the changed keys. */
  readonly changed: readonly { readonly peer: PeerId; readonly keys: readonly string[] }[];
  /**
   * The peer whose facts were forged. An honest sender would have noticed, so the sender is at fault. The remaining
   * facts were not checked.
   */
  readonly forged: PeerId | undefined;
  /**
   * The peer whose new facts contradict its known facts: either the sender lies, or that peer signed two different
   * histories. The remaining facts were not checked.
   */
  readonly mismatched: PeerId | undefined;
  /** Keys with malformed values, which readers do not see. */
  readonly unreadable: readonly { readonly peer: PeerId; readonly key: string }[];
}

export interface Facts {
  /**
   * Replaces keys of this peer's own facts; undefined removes one. Returns the keys that changed. Errors: too-large,
   * and then nothing is changed.
   */
  readonly set: (facts: NodeFacts, nowMs: number) => Result<readonly string[]>;
  readonly get: (peer: PeerId) => NodeFacts;
  /** When the newest facts of this peer were received, by the clock that `nowMs` came from. */
  readonly learnedMs: (peer: PeerId) => number | undefined;
  readonly version: (peer: PeerId) => FactsVersion | undefined;
  /** Equal on two peers exactly when they have the same facts, but for a chance of 2^-53. */
  readonly hash: () => number;
  readonly bucketHashes: () => readonly number[];
  /** The buckets whose hashes differ from another peer's. */
  readonly differing: (bucketHashes: readonly number[]) => readonly number[];
  /** The known versions of the peers in these buckets. */
  readonly digest: (buckets: readonly number[]) => readonly FactsVersion[];
  /** For each given version that is newer than the local version: the version from which to request a delta. */
  readonly behind: (theirs: readonly FactsVersion[]) => readonly FactsVersion[];
  /** The facts that the sender of this digest lacks, including peers that it does not know. */
  readonly deltaFor: (
    digest: readonly FactsVersion[],
    buckets: readonly number[],
    limitBytes?: number,
  ) => DeltaBatch;
  /** The facts of these peers that are newer than these versions. */
  readonly deltaOf: (have: readonly FactsVersion[], limitBytes?: number) => DeltaBatch;
  readonly apply: (deltas: readonly FactsDelta[], nowMs: number) => FactsOutcome;
  readonly forget: (peer: PeerId) => void;
}

export interface FactsOptions {
  readonly self: PeerId;
  readonly incarnation: number;
  readonly signer: PeerSigner;
  /** Whether the given peer's facts are stored: the peer must be a member, and not long dead. */
  readonly accepts: (peer: PeerId) => boolean;
}

type Verdict =
  | { readonly type: 'changed'; readonly keys: readonly string[] }
  | { readonly type: 'forged' | 'mismatched' }
  | { readonly type: 'nothing' };

const NOTHING: Verdict = { type: 'nothing' };

export function createFacts({ self, incarnation, signer, accepts }: FactsOptions): Facts {
  const origins = new Map<PeerId, Origin>();
  const hash = createBucketHashes();
  /** Peers whose next delta must contain all their facts, because an earlier delta did not match the local facts. */
  const wanted = new Set<PeerId>();

  const put = (peer: PeerId, origin: Origin): void => {
    origins.set(peer, origin);
    wanted.delete(peer);
    if (origin.version > 0) hash.set(peer, `${origin.incarnation} ${origin.version}`);
  };

  const nobody = { peer: self, incarnation, version: 0 };
  let own = originOf(nobody, [], 0, () => signer.sign(signedBytes(nobody, [])), undefined);
  put(self, own);

  /** The current facts are signed when the signature is first requested. */
  const putOwn = (entries: readonly FactEntry[], life: number, nowMs: number): void => {
    const last = entries.at(-1)?.version ?? 0;
    const version: FactsVersion = { peer: self, incarnation: life, version: last };
    let signature: Uint8Array | undefined;
    const sign = (): Uint8Array => {
      signature ??= signer.sign(signedBytes(version, entries));
      return signature;
    };
    own = originOf(version, entries, nowMs, sign, own);
    put(self, own);
  };
  const versionOf = (peer: PeerId): FactsVersion | undefined => {
    const origin = origins.get(peer);
    if (origin === undefined) return undefined;
    const version = wanted.has(peer) ? 0 : origin.version;
    return { peer, incarnation: origin.incarnation, version };
  };

  /** Another peer has facts from an earlier run of this peer, so all own facts are given newer versions. */
  const applyToSelf = (delta: FactsDelta, nowMs: number): Verdict => {
    if (delta.incarnation < own.incarnation) return NOTHING;
    if (delta.incarnation === own.incarnation && delta.version <= own.version) return NOTHING;
    if (delta.from > 0) {
      wanted.add(self);
      return { type: 'mismatched' };
    }
    if (!signer.verify(self, signedBytes(delta, delta.entries), delta.signature)) {
      return { type: 'forged' };
    }
    const again = [...own.entries.values()].map((entry, i) => ({ ...entry, version: i + 1 }));
    putOwn(again, delta.incarnation + 1, nowMs);
    return { type: 'changed', keys: [] };
  };

  const applyOne = (delta: FactsDelta, nowMs: number): Verdict => {
    const { peer } = delta;
    if (peer === self) return applyToSelf(delta, nowMs);
    if (!accepts(peer)) return NOTHING;
    const known = origins.get(peer);
    const isSame = known?.incarnation === delta.incarnation;
    if (known !== undefined && delta.incarnation < known.incarnation) return NOTHING;
    if (isSame && delta.version <= known.version) {
      // The local facts are at least as new as the delta, so nothing is missing after all.
      wanted.delete(peer);
      return NOTHING;
    }
    const base = isSame && delta.from > 0 ? known : undefined;
    // A delta that leaves a gap is ignored, because a version must imply all earlier entries.
    if (delta.from > (base?.version ?? 0)) return NOTHING;
    const entries = merged(base, delta.entries);
    const isSigned =
      isWithinLimits(entries) && signer.verify(peer, signedBytes(delta, entries), delta.signature);
    if (!isSigned) {
      if (base === undefined) return { type: 'forged' };
      // Either the sender lies, or the peer signed two histories. The peer's complete facts will show which is the
      // case.
      wanted.add(peer);
      return { type: 'mismatched' };
    }
    const { signature } = delta;
    put(
      peer,
      originOf(delta, entries, nowMs, () => signature, known),
    );
    return { type: 'changed', keys: changedKeys(known, origins.get(peer)!) };
  };

  const named = (buckets: readonly number[]): readonly PeerId[] =>
    hash.items(buckets).map(({ peer }) => peer);

  return {
    set: (facts, nowMs) => {
      const texts = Object.entries(facts).map(([key, v]) => [key, JSON.stringify(v)] as const);
      const changed = texts.filter(([key, text]) => text !== own.entries.get(key)?.text);
      if (changed.length === 0) return ok([]);
      const fresh = changed.map(([key, text], i) => ({ key, text, version: own.version + 1 + i }));
      const entries = merged(own, fresh);
      if (!isWithinLimits(entries)) return failed(tooLarge(entries));
      putOwn(entries, own.incarnation, nowMs);
      return ok(changed.map(([key]) => key));
    },
    get: (peer) => origins.get(peer)?.values ?? {},
    learnedMs: (peer) => origins.get(peer)?.learnedMs,
    version: versionOf,
    hash: hash.root,
    bucketHashes: hash.buckets,
    differing: hash.differing,
    digest: (buckets) => named(buckets).map((peer) => versionOf(peer)!),
    behind: (theirs) =>
      theirs
        .filter(({ peer, ...v }) => {
          if (peer !== self && !accepts(peer)) return false;
          const here = versionOf(peer);
          if (here === undefined || v.incarnation > here.incarnation) return true;
          return v.incarnation === here.incarnation && v.version > here.version;
        })
        .map(({ peer }) => versionOf(peer) ?? { peer, incarnation: 0, version: 0 }),
    deltaFor: (digest, buckets, limitBytes) => {
      const held = new Map(digest.map((v) => [v.peer, v]));
      const lacking = named(buckets).map((peer) =>
        missing(peer, origins.get(peer)!, held.get(peer)),
      );
      return deltasFor(lacking, limitBytes);
    },
    deltaOf: (have, limitBytes) => {
      const lacking = have.map((v) => {
        const origin = origins.get(v.peer);
        return origin === undefined ? undefined : missing(v.peer, origin, v);
      });
      return deltasFor(lacking, limitBytes);
    },
    apply: (deltas, nowMs) => {
      const changed: { peer: PeerId; keys: readonly string[] }[] = [];
      let [forged, mismatched]: (PeerId | undefined)[] = [];
      for (const delta of deltas) {
        const { peer } = delta;
        const verdict = applyOne(delta, nowMs);
        if (verdict.type === 'forged') forged = peer;
        if (verdict.type === 'mismatched') mismatched = peer;
        // Checking the remaining deltas might cost a signature check each, only to find the same fault.
        if ((forged ?? mismatched) !== undefined) break;
        if (verdict.type === 'changed') changed.push({ peer, keys: verdict.keys });
      }
      const unreadable = changed.flatMap(({ peer, keys }) => {
        const { entries, values } = origins.get(peer)!;
        return keys
          .filter((key) => entries.get(key)?.text !== undefined && !Object.hasOwn(values, key))
          .map((key) => ({ peer, key }));
      });
      return { changed, forged, mismatched, unreadable };
    },
    forget: (peer) => {
      if (peer === self || !origins.delete(peer)) return;
      wanted.delete(peer);
      hash.set(peer, undefined);
    },
  };
}
