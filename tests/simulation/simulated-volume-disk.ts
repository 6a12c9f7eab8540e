// A simulated volume disk that records which volumes exist, and the writes to claims. It outlives the peers that use it.

import type { VolumeDisk } from '../../actors/node/containers/volumes/volume-disk.ts';
import { LOCAL_PROVISIONER } from '../../actors/objects/storage/volume-claims.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import { createSimulatedTrash, type SimulatedTrash } from './simulated-trash.ts';
import { createSimulatedArchives, type SimulatedFiles } from './simulated-files.ts';

export interface SimulatedVolumeHost {
  /** The disk for one run of a peer. */
  readonly disk: () => VolumeDisk;
  /** Uids of pods that something is left of. */
  readonly pods: () => readonly string[];
  /** Names of the claims' directories, without those in the trash. */
  readonly claims: () => readonly string[];
  readonly files: SimulatedFiles;
  readonly trash: SimulatedTrash<readonly number[]>;
}

const CLAIM_BYTES = 10 * 2 ** 30;

export function createSimulatedVolumeHost(): SimulatedVolumeHost {
  const pods = new Set<string>();
  /** The writes of each claim, by the name of its directory. */
  const claims = new Map<string, readonly number[]>();
  /** Those that a pod has had, and may have filled. */
  const used = new Set<string>();
  const at = (...parts: readonly string[]): string => `/simulated/${parts.join('/')}`;
  const inPod = (podUid: string, volume: string): Promise<Result<string>> => {
    pods.add(podUid);
    return Promise.resolve(ok(at('pods', podUid, volume)));
  };
  const done = (): Promise<Result<void>> => Promise.resolve(ok(undefined));
  const trash = createSimulatedTrash<readonly number[]>(LOCAL_PROVISIONER, at('claims'), 'a');
  const claimAt = (path: string): string | undefined =>
    [...claims.keys()].find((name) => path === at('claims', name));
  const files: SimulatedFiles = {
    read: (path) => claims.get(claimAt(path) ?? ''),
    append: (path, value) => {
      const name = claimAt(path);
      if (name !== undefined) claims.set(name, [...(claims.get(name) ?? []), value]);
      return name !== undefined;
    },
  };
  return {
    files,
    trash,
    pods: () => [...pods],
    claims: () => [...claims.keys()],
    disk: () => ({
      makeEmpty: ({ podUid, volume }) => inPod(podUid, volume),
      writeFiles: ({ podUid, volume }) => inPod(podUid, volume),
      checkHostPath: done,
      openClaim: (podUid, { path }) => {
        pods.add(podUid);
        const name = claimAt(path);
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
        claims.set(name, claims.get(name) ?? []);
        return Promise.resolve(ok(at('claims', name)));
      },
      removeClaim: (name) => {
        trash.put(name, used.delete(name) ? claims.get(name) : undefined);
        claims.delete(name);
        return done();
      },
      undeleteClaim: (id, name) => {
        try {
          const writes = trash.take(id, name);
          if (writes !== undefined) {
            claims.set(name, writes);
            used.add(name);
          }
          return done();
        } catch (error) {
          return Promise.resolve(failed(asSkeinError(error)));
        }
      },
      trash: trash.port,
      archives: createSimulatedArchives(files),
      removeEmptyClaims: (wanted) => {
        for (const name of claims.keys())
          if (!wanted.has(name) && !used.has(name)) claims.delete(name);
        return done();
      },
      claimCapacityBytes: () => Promise.resolve(CLAIM_BYTES),
      close: () => Promise.resolve(),
    }),
  };
}
