// A peer's part in an upgrade: it reports on the zone's plan, and installs the release in its turn.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import {
  asSkeinError,
  failed,
  ok,
  SkeinError,
  unwrap,
  type Clock,
  type LoopDefinition,
  type Result,
} from '../../../runtime/index.ts';
import {
  planRecord,
  progressRecord,
  reportOf,
  type PlannedRelease,
  type RolloutPlan,
  type UpgradeReport,
} from '../../objects/upgrade/maintenance.ts';
import { requestBlob, serveBlob } from '../images/blob-protocol.ts';
import { rankPeers } from '../images/blob-sources.ts';
import type { MachineMaintenance } from './machine-maintenance.ts';

const RELEASE_PROTOCOL = '/skein/release-blob/1';
/** How often the supervisor's record is read while it works. */
const INSTALL_INTERVAL_MS = 1_000;
const RETRY_MS = 10_000;
const SOURCES_LIMIT = 4;
const CHUNK_BYTES = 1 << 20;
const WHY_LIMIT = 600;

export interface OwnUpgradeDependencies {
  readonly store: Pick<Store, 'view' | 'watch' | 'barrier'>;
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'setFacts' | 'openStream' | 'handleStream'>;
  readonly machine: MachineMaintenance;
  readonly isCoordinatingHold: () => boolean;
  readonly clock: Clock;
}

/** Returns the function that stops serving. */
export const serveReleases = ({ mesh, machine, clock }: OwnUpgradeDependencies): (() => void) =>
  mesh.handleStream(RELEASE_PROTOCOL, (_from, header, stream) => {
    stream.on('error', () => stream.destroy());
    void serveBlob(
      stream,
      header,
      ({ digest, offset }) => machine.blobs.open(digest, offset),
      clock,
    );
  });

async function download(
  { mesh, machine: { blobs }, clock }: OwnUpgradeDependencies,
  peer: string,
  digest: string,
): Promise<void> {
  let offset = await blobs.begun(digest);
  const { bytes } = unwrap(
    await requestBlob(mesh, peer, { digest, offset }, clock, RELEASE_PROTOCOL),
  );
  let parts: Uint8Array[] = [];
  let count = 0;
  const flush = async (): Promise<void> => {
    offset = unwrap(await blobs.add(digest, offset, Buffer.concat(parts)));
    parts = [];
    count = 0;
  };
  for await (const part of bytes) {
    parts.push(part);
    count += part.length;
    if (count >= CHUNK_BYTES) await flush();
  }
  await flush();
  unwrap(await blobs.finish(digest));
}

/** Each upgraded peer serves the blob too, so the sources grow with the batches. */
async function fetchBlob(
  deps: OwnUpgradeDependencies,
  plan: RolloutPlan,
  digest: string,
): Promise<Result<void>> {
  const { mesh, machine } = deps;
  if ((await machine.blobs.size(digest)) !== undefined) return ok(undefined);
  const holders = mesh
    .members()
    .filter(
      (one) =>
        one.status === 'alive' &&
        one.peer !== mesh.self &&
        (one.peer === plan.holder || reportOf(one, plan)?.blob === digest),
    )
    .map(({ peer }) => peer);
  let error = new SkeinError(
    'unavailable',
    'no live peer has it (a second `skein upgrade apply` uploads it again)',
  );
  for (const peer of rankPeers(mesh.self, holders).slice(0, SOURCES_LIMIT)) {
    try {
      return ok(await download(deps, peer, digest));
    } catch (thrown) {
      error = asSkeinError(thrown);
    }
  }
  return failed(error);
}

type State = Pick<UpgradeReport, 'state' | 'why'>;

async function stateOf(
  machine: MachineMaintenance,
  plan: RolloutPlan,
  release: PlannedRelease | undefined,
): Promise<State> {
  const last = await machine.lastUpgrade();
  if (last?.id === plan.id) return { state: last.state, why: last.why };
  // The supervisor of an earlier plan may still roll back.
  if (last?.state === 'installing') return { state: 'installing' };
  if (machine.upgradeRefusal !== undefined)
    return { state: 'skipped', why: machine.upgradeRefusal };
  if (release === undefined)
    return { state: 'skipped', why: `there is no archive for ${machine.architecture}` };
  const { digest, installedAtMs } = await machine.executable();
  if (digest === release.digest) return { state: 'done' };
  return installedAtMs > plan.startedAtMs
    ? { state: 'skipped', why: 'another release was installed there after this upgrade began' }
    : { state: 'waiting' };
}

const BARRIER_TIMEOUT_MS = 5_000;

export function ownUpgradeLoop(deps: OwnUpgradeDependencies): LoopDefinition {
  const { store, mesh, machine } = deps;
  /** A failure before the supervisor started, which it therefore has not recorded. */
  let refused: { readonly id: string; readonly why: string } | undefined;
  let isPublished = false;
  const isTurn = (id: string): boolean => {
    const progress = progressRecord.read(store.view);
    const isPlanned = planRecord.read(store.view)?.id === id && progress?.id === id;
    return isPlanned && progress.stopped === undefined && progress.batch.includes(mesh.self);
  };
  return {
    watch: ({ wake }) => [planRecord.watch(store, wake), progressRecord.watch(store, wake)],
    step: async () => {
      const plan = planRecord.read(store.view);
      if (plan === undefined) {
        if (isPublished) mesh.setFacts({ upgrade: undefined });
        return undefined;
      }
      const release = plan.releases.find(
        ({ architecture }) => architecture === machine.architecture,
      );
      const publish = async ({ state, why }: State): Promise<void> => {
        const hasBlob =
          release !== undefined && (await machine.blobs.size(release.blob)) !== undefined;
        isPublished = true;
        mesh.setFacts({
          upgrade: {
            id: plan.id,
            state,
            ...(why && { why: why.slice(0, WHY_LIMIT) }),
            ...(hasBlob && { blob: release.blob }),
          },
        });
      };
      const now: State =
        refused?.id === plan.id
          ? { state: 'failed', why: refused.why }
          : await stateOf(machine, plan, release);
      await publish(now);
      if (now.state === 'installing') return INSTALL_INTERVAL_MS;
      await machine.blobs.removeOthers(new Set(plan.releases.map(({ blob }) => blob)));
      if (now.state !== 'waiting' || !isTurn(plan.id)) return undefined;
      const fetched = await fetchBlob(deps, plan, release!.blob);
      if (!fetched.ok) {
        await publish({
          state: 'waiting',
          why: `it cannot fetch the release: ${fetched.error.message}`,
        });
        return RETRY_MS;
      }
      // A peer that was off may still see a turn that has ended.
      if (!(await store.barrier(BARRIER_TIMEOUT_MS)).ok) return RETRY_MS;
      if (!isTurn(plan.id)) return undefined;
      if (deps.isCoordinatingHold()) return INSTALL_INTERVAL_MS;
      await publish({ state: 'installing' });
      const started = await machine.install(plan.id, release!);
      if (!started.ok) refused = { id: plan.id, why: started.error.message };
      return INSTALL_INTERVAL_MS;
    },
  };
}
