// A simulated volume disk that only records which volumes exist. It outlives the peers that use it.

import type { VolumeDisk } from '../../actors/node/containers/volumes/volume-disk.ts';
import { LOCAL_PROVISIONER } from '../../actors/objects/storage/volume-claims.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import { createSimulatedTrash, type SimulatedTrash } from './simulated-trash.ts';

export interface SimulatedVolumeHost {
  /** The disk for one run of a peer. */
  readonly disk: () => VolumeDisk;
  /** Uids of pods that something is left of. */
  readonly pods: () => readonly string[];
  /** Names of the claims' directories, without those in the trash. */
  readonly claims: () => readonly string[];
  readonly trash: SimulatedTrash<true>;
}

const CLAIM_BYTES = 10 * 2 ** 30;

export function createSimulatedVolumeHost(): SimulatedVolumeHost {
  const pods = new Set<string>();
  const claims = new Set<string>();
  /** Those that a pod has had, and may have filled. */
  const used = new Set<string>();
  const at = (...parts: readonly string[]): string => `/simulated/${parts.join('/')}`;
  const inPod = (podUid: string, volume: string): Promise<Result<string>> => {
    pods.add(podUid);
    return Promise.resolve(ok(at('pods', podUid, volume)));
  };
  const done = (): Promise<Result<void>> => Promise.resolve(ok(undefined));
  const trash = createSimulatedTrash<true>(LOCAL_PROVISIONER, at('claims'), 'a');
  return {
    trash,
    pods: () => [...pods],
    claims: () => [...claims],
    disk: () => ({
      makeEmpty: ({ podUid, volume }) => inPod(podUid, volume),
      writeFiles: ({ podUid, volume }) => inPod(podUid, volume),
      checkHostPath: done,
      openClaim: (podUid, { path }) => {
        pods.add(podUid);
        const name = [...claims].find((one) => path === at('claims', one));
        if (name !== undefined) used.add(name);
        if (name !== undefined || !path.startsWith(at('claims'))) return done();
        const message = `path "${path}" does not exist on this node`;
        return Promise.resolve(failed(new SkeinError('not-found', message)));
      },
      giveTo: done,
      makeMountPoint: () => Promise.resolve(ok(undefined)),
      subPath: (root, subPath) => Promise.resolve(ok(`${root}/${subPath}`)),
      usage: () => Promise.resolve(ok({ bytes: 0, inodes: 1 })),
      pods: () => Promise.resolve(ok([...pods])),
      remove: (podUid) => {
        pods.delete(podUid);
        return done();
      },
      makeClaim: (name) => {
        claims.add(name);
        return Promise.resolve(ok(at('claims', name)));
      },
      removeClaim: (name) => {
        trash.put(name, used.delete(name) || undefined);
        claims.delete(name);
        return done();
      },
      undeleteClaim: (id, name) => {
        try {
          if (trash.take(id, name)) [claims, used].forEach((names) => names.add(name));
          return done();
        } catch (error) {
          return Promise.resolve(failed(asSkeinError(error)));
        }
      },
      trash: trash.port,
      removeEmptyClaims: (wanted) => {
        for (const name of claims) if (!wanted.has(name) && !used.has(name)) claims.delete(name);
        return done();
      },
      claimCapacityBytes: () => Promise.resolve(CLAIM_BYTES),
      close: () => Promise.resolve(),
    }),
  };
}
