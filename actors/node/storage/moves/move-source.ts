// The sending end of a volume move: serves the old volumes to the one machine that fills the new ones.

import { duplexPair, type Duplex } from 'node:stream';
import { z } from 'zod';
import type { Store } from '../../../../consensus/index.ts';
import type { Mesh } from '../../../../mesh/index.ts';
import { asSkeinError, SkeinError, unwrap } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { memberOfNode } from '../../../objects/node-member.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  hasEnded,
  holderName,
  moveRecords,
  type MoveEnd,
  type VolumeMove,
} from '../../../objects/storage/volume-moves.ts';
import type { NodeVolumes } from '../../containers/volumes/node-volumes.ts';
import { copyRequest, type FileCopier } from './file-copier.ts';

const MOVE_PROTOCOL = '/skein/volume-move/1';
const BARRIER_TIMEOUT_MS = 5_000;
const RESPONSE_LIMIT_BYTES = 4_096;

export interface MoveDependencies {
  readonly node: string;
  readonly store: Pick<Store, 'view' | 'watch' | 'barrier' | 'transact'>;
  readonly view: ObjectView;
  readonly mesh: Pick<Mesh, 'self' | 'member' | 'memberNamed' | 'openStream' | 'handleStream'>;
  readonly volumes: Pick<NodeVolumes, 'findPath' | 'isClaimUsed'>;
  readonly copier: FileCopier;
}

const sourceRequest = z.object({
  /** The name of the move's records, and the position of the claim in the move. */
  key: z.string(),
  index: z.int().min(0),
  /** Whether the files must no longer change. */
  isFinal: z.boolean(),
  copy: copyRequest,
});
export type SourceRequest = z.infer<typeof sourceRequest>;

/** The first line of the response. Without an error, the copier's bytes follow. */
const response = z.object({ error: z.string().optional() });

export const namespaceOfMove = (key: string): string => key.split('/')[0]!;

/** The holder pod at this end, if it is on this node. */
export function ownHolder(
  { view, node }: MoveDependencies,
  key: string,
  move: VolumeMove,
  end: MoveEnd,
): Stored<'Pod'> | undefined {
  const pod = view.get('Pod', namespaceOfMove(key), holderName(move, end));
  return pod?.spec?.nodeName === node && pod.metadata.deletionTimestamp === undefined
    ? pod
    : undefined;
}

/** The directories of the holder's volumes, in the order of the move's claims. Undefined until all are mounted. */
export async function mountedPaths(
  { volumes }: MoveDependencies,
  { metadata, spec }: Stored<'Pod'>,
  claims: readonly string[],
): Promise<readonly string[] | undefined> {
  const paths: string[] = [];
  for (const claim of claims) {
    // Admission may have added volumes, and anybody may create a pod of this name.
    const volume = spec?.volumes?.find(
      ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim,
    );
    const path = volume && (await volumes.findPath(metadata.uid, volume.name));
    if (path === undefined) return undefined;
    paths.push(path);
  }
  return paths;
}

async function pathToServe(
  deps: MoveDependencies,
  from: string,
  { key, index, isFinal }: SourceRequest,
): Promise<string> {
  const { node, store, view, mesh, volumes } = deps;
  unwrap(await store.barrier(BARRIER_TIMEOUT_MS));
  const move = moveRecords.at(key).read(store.view);
  const claim = move?.claims[index]?.name;
  if (
    move === undefined ||
    claim === undefined ||
    hasEnded(move) ||
    memberOfNode(view, mesh, move.node)?.peer !== from
  )
    throw new SkeinError('forbidden', `${node} knows no move of ${key} to this machine`);
  const holder = ownHolder(deps, key, move, 'source');
  const [path] = (holder && (await mountedPaths(deps, holder, [claim]))) ?? [];
  if (path === undefined) throw new SkeinError('not-found', `${node} has not mounted ${claim}`);
  // A pod that was deleted by force is gone from the store before it has stopped.
  if (isFinal && (await volumes.isClaimUsed(namespaceOfMove(key), claim, holder!.metadata.uid)))
    throw new SkeinError('conflict', `a pod on ${node} still uses ${claim}`);
  return path;
}

async function respond(
  deps: MoveDependencies,
  from: string,
  header: unknown,
  stream: Duplex,
): Promise<void> {
  stream.on('error', () => undefined);
  const line = (body: z.infer<typeof response>): string => `${JSON.stringify(body)}\n`;
  try {
    const request = sourceRequest.parse(header);
    const path = await pathToServe(deps, from, request);
    stream.write(line({}));
    const served = await deps.copier.serve(path, request.copy, stream);
    if (!served.ok && !stream.writableEnded) stream.destroy(served.error);
  } catch (error) {
    stream.resume().end(line({ error: asSkeinError(error).message.slice(0, 1_000) }));
  }
}

/** Returns a function that stops serving. */
export const serveMoves = (deps: MoveDependencies): (() => void) =>
  deps.mesh.handleStream(
    MOVE_PROTOCOL,
    (from, header, stream) => void respond(deps, from, header, stream),
  );

function readResponse(stream: Duplex): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0);
    const fail = (): void =>
      reject(new SkeinError('unavailable', 'the connection to the old volume was lost'));
    const read = (): void => {
      for (let chunk: Buffer | null; (chunk = stream.read() as Buffer | null) !== null;) {
        received = Buffer.concat([received, chunk]);
        const end = received.indexOf('\n');
        if (end < 0 && received.length > RESPONSE_LIMIT_BYTES) return fail();
        if (end < 0) continue;
        stream.off('readable', read).unshift(received.subarray(end + 1));
        return resolve(received.subarray(0, end).toString());
      }
    };
    stream.on('readable', read).on('error', fail).once('close', fail).once('end', fail);
  });
}

async function openStream(
  deps: MoveDependencies,
  node: string,
  request: SourceRequest,
): Promise<Duplex> {
  const { mesh, view } = deps;
  if (node !== deps.node)
    return unwrap(
      await mesh.openStream(memberOfNode(view, mesh, node)?.peer ?? '', MOVE_PROTOCOL, request),
    );
  const [near, far] = duplexPair();
  near.once('close', () => far.destroy());
  far.once('error', (error) => near.destroy(error));
  void respond(deps, mesh.self, request, far);
  return near;
}

/** Opens a stream to the copier at `node`, which may be this one. The signal ends the stream. */
export async function connectToSource(
  deps: MoveDependencies,
  node: string,
  request: SourceRequest,
  signal: AbortSignal,
): Promise<Duplex> {
  const stream = await openStream(deps, node, request);
  const abort = (): void => void stream.destroy();
  signal.addEventListener('abort', abort);
  stream.once('close', () => signal.removeEventListener('abort', abort));
  const { error } = response.parse(JSON.parse(await readResponse(stream)));
  if (error === undefined) return stream;
  stream.destroy();
  throw new SkeinError('unavailable', error);
}
