// Distributed log search: queries peers over the mesh, and serves their queries to this peer.
//
//   each node is queried --responds--> merged by time
//                           `--unreachable--> the holders of its log replicas are queried instead

import { pipeline } from 'node:stream/promises';
import { Readable, type Duplex } from 'node:stream';
import type { Member, Mesh } from '../../../mesh/index.ts';
import { SkeinError, type Clock } from '../../../runtime/index.ts';
import { jsonLines } from '../../objects/logs/json-lines.ts';
import { findLogReplicas, type ReplicaLocation } from './replicas/replica-lookup.ts';
import type { HeldLogReplicas } from './replicas/held-replicas.ts';
import { resultPart, replicaHead, type ResultEnd, type FoundLine } from './found-line.ts';
import { peerLogQuery, type PeerLogQuery } from './peer-query.ts';
import { mergeInto, NO_RESULTS, type MergedResults, type PeerResults } from './merged-results.ts';

const SEARCH_PROTOCOL = '/skein/log-search/1';
/** The timeout for every peer's first lines. It applies again to the remaining lines and the replicas. */
const SEARCH_TIMEOUT_MS = 15_000;
/** The most nodes whose responses are open at once. */
const BATCH_LIMIT = 128;

/** Searches the logs of this peer. */
export type SearchHere = (query: PeerLogQuery) => AsyncIterable<unknown>;

export interface LogSearchDependencies {
  /** The name of this peer's node. */
  readonly node: string;
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'memberNamed' | 'openStream' | 'handleStream'>;
  readonly clock: Pick<Clock, 'setTimer'>;
  /** Undefined on a peer that runs no pods. */
  readonly searchHere: SearchHere | undefined;
  /** Undefined if this peer holds no log replicas. */
  readonly replicas?: Pick<HeldLogReplicas, 'search' | 'writtenToMs'> | undefined;
}

/** A node whose logs were read from a replica. */
export interface ReplicaSource {
  readonly node: string;
  /** The node that holds the replica. */
  readonly from: string;
  readonly untilMs: number;
}

export interface FoundLogs extends MergedResults {
  readonly replicas: readonly ReplicaSource[];
}

export interface LogSearch {
  /**
   * Queries these nodes, falling back to log replicas for unreachable ones. Nodes that do not answer in time are named
   * in the result. With `only`, just that node's logs count.
   */
  readonly search: (
    query: PeerLogQuery,
    nodes: readonly string[],
    only?: string,
  ) => Promise<FoundLogs>;
  /** Whether any peer holds replicas of this node's logs. The node may have left the cluster. */
  readonly hasReplicasOf: (node: string) => boolean;
  readonly close: () => void;
}

interface OpenAnswer {
  readonly parts: AsyncIterator<unknown>;
  readonly close: () => void;
}

type Part = FoundLine | ResultEnd;

export function createLogSearch(deps: LogSearchDependencies): LogSearch {
  const { mesh, clock, searchHere, replicas } = deps;
  const searchAny = (query: PeerLogQuery): AsyncIterable<unknown> | undefined =>
    query.copyOf === undefined
      ? searchHere?.(query)
      : replicas && searchReplica(replicas, query, query.copyOf);
  const close =
    searchHere === undefined
      ? () => undefined
      : mesh.handleStream(SEARCH_PROTOCOL, (_from, header, stream) =>
          answer(searchAny, header, stream),
        );
  const open = async (asked: string, query: PeerLogQuery): Promise<OpenAnswer> => {
    const here = asked === deps.node ? searchAny(query) : undefined;
    if (here !== undefined) {
      const found = here[Symbol.asyncIterator]();
      return { parts: found, close: () => void found.return?.().catch(() => undefined) };
    }
    const member = mesh.memberNamed(asked);
    const why = problemWith(member);
    if (member === undefined || why !== undefined) throw new SkeinError('unavailable', why!);
    const stream = await mesh.openStream(member.peer, SEARCH_PROTOCOL, query);
    if (!stream.ok) throw stream.error;
    const { value: answered } = stream;
    return { parts: jsonLines(answered), close: () => void answered.destroy() };
  };

  /** Merges the lines of these nodes, and of the replicas that `replicasAfter` names, into the earlier results. */
  const searchBatch = async (
    query: PeerLogQuery,
    nodes: readonly string[],
    replicasAfter: (answered: readonly string[]) => readonly ReplicaLocation[],
    earlier: FoundLogs,
  ): Promise<FoundLogs> => {
    const opening: Promise<OpenAnswer>[] = [];
    // Requesting one line more than the limit shows whether there are more lines.
    const wanted = { ...query, limit: query.limit + 1 };
    const begin = async (asked: string, about: PeerLogQuery): Promise<() => Promise<unknown>> => {
      const opened = open(asked, about);
      opening.push(opened);
      const { parts: documents } = await opened;
      return async () => {
        const { done, value } = await documents.next();
        if (done !== true) return value;
        throw new SkeinError('unavailable', 'its response was cut off');
      };
    };
    const unreachable: { readonly node: string; readonly why: string }[] = [];
    const found = [...earlier.replicas];
    const resultsOf = async (node: string, late: Deadline): Promise<readonly PeerResults[]> => {
      try {
        const next = await late.race(begin(node, wanted));
        return [begunWith(resultPart.parse(await late.race(next())), node, next)];
      } catch (error) {
        unreachable.push({ node, why: (error as Error).message });
        return [];
      }
    };
    const replicaResultsOf = async (
      { peer, node, from }: ReplicaLocation,
      late: Deadline,
    ): Promise<readonly PeerResults[]> => {
      try {
        const next = await late.race(begin(from, { ...wanted, copyOf: peer }));
        const { writtenToMs } = replicaHead.parse(await late.race(next()));
        const first = resultPart.parse(await late.race(next()));
        found.push({ node, from, untilMs: writtenToMs });
        return [begunWith(first, node, next)];
      } catch {
        // The source peer is reported as unreachable either way.
        return [];
      }
    };
    const deadlines: Deadline[] = [];
    const deadline = (): Deadline => {
      const one = createDeadline(clock, SEARCH_TIMEOUT_MS);
      deadlines.push(one);
      return one;
    };
    try {
      const first = deadline();
      const living = (await Promise.all(nodes.map((node) => resultsOf(node, first)))).flat();
      const rest = deadline();
      const held = replicasAfter(living.map(({ node }) => node));
      const copied = (await Promise.all(held.map((one) => replicaResultsOf(one, rest)))).flat();
      const inTime = [...living, ...copied].map(({ node, next }) => ({
        node,
        next: () => rest.race(next()),
      }));
      const merged = await mergeInto(earlier, inTime, query.limit);
      return { ...merged, unreachable: [...unreachable, ...merged.unreachable], replicas: found };
    } finally {
      for (const { cancel } of deadlines) cancel();
      // Cancel the responses that are still open, including those that only begin now.
      for (const opened of opening) {
        opened.then(
          ({ close: end }) => end(),
          () => undefined,
        );
      }
    }
  };

  return {
    search: async (query, nodes, only) => {
      const answered = new Set<string>();
      let found: FoundLogs = { ...NO_RESULTS, replicas: [] };
      for (let at = 0; at < nodes.length; at += BATCH_LIMIT) {
        // Events have no log replicas, since two peers archive each one.
        const readsReplicas = at + BATCH_LIMIT >= nodes.length && query.what === 'logs';
        const replicasAfter = (living: readonly string[]): readonly ReplicaLocation[] => {
          for (const node of living) answered.add(mesh.memberNamed(node)?.peer ?? '');
          return readsReplicas ? findLogReplicas(mesh.members(), answered, only) : [];
        };
        // Lines that are older than a full result cannot become part of it.
        const sinceMs = found.isCut ? found.lines[0]?.atMs : undefined;
        const narrowed = sinceMs === undefined ? query : { ...query, sinceMs };
        found = await searchBatch(
          narrowed,
          nodes.slice(at, at + BATCH_LIMIT),
          replicasAfter,
          found,
        );
      }
      return found;
    },
    hasReplicasOf: (node) => findLogReplicas(mesh.members(), new Set(), node).length > 0,
    close,
  };
}

/** Wraps a response whose first part has already been read. */
function begunWith(first: Part, node: string, next: () => Promise<unknown>): PeerResults {
  let unread: Part | undefined = first;
  return {
    node,
    next: async () => {
      const part = unread ?? resultPart.parse(await next());
      unread = undefined;
      return part;
    },
  };
}

interface Deadline {
  /** Rejects when the deadline passes. */
  readonly race: <T>(work: Promise<T>) => Promise<T>;
  readonly cancel: () => void;
}

function createDeadline(clock: Pick<Clock, 'setTimer'>, limitMs: number): Deadline {
  let giveUp = (): void => undefined;
  const late = new Promise<never>((_, reject) => {
    const why = `no answer within ${limitMs / 1_000} s`;
    giveUp = () => reject(new SkeinError('timeout', why));
  });
  // Avoids an unhandled rejection if nothing is waiting at the deadline.
  late.catch(() => undefined);
  const timer = clock.setTimer(limitMs, giveUp);
  return { race: (work) => Promise.race([work, late]), cancel: timer.cancel };
}

/** Why a peer cannot be asked. */
function problemWith(member: Member | undefined): string | undefined {
  if (member === undefined) return 'it is not a member';
  if (member.status === 'dead' || member.status === 'left') return `it is ${member.status}`;
  // A peer publishes its load only once it accepts streams.
  return member.facts.load === undefined ? 'it is still starting' : undefined;
}

async function* searchReplica(
  replicas: Pick<HeldLogReplicas, 'search' | 'writtenToMs'>,
  query: PeerLogQuery,
  peer: string,
): AsyncGenerator {
  const writtenToMs = replicas.writtenToMs(peer);
  if (writtenToMs === undefined) {
    throw new SkeinError('not-found', 'this peer has no replica of its logs');
  }
  yield { writtenToMs };
  yield* replicas.search(peer, query);
}

function answer(
  search: (query: PeerLogQuery) => AsyncIterable<unknown> | undefined,
  header: unknown,
  stream: Duplex,
): void {
  const query = peerLogQuery.safeParse(header);
  stream.on('error', () => undefined);
  // No more input is expected; reading only detects that the other side has gone.
  stream.resume();
  const found = query.success ? search(query.data) : undefined;
  if (found === undefined) {
    stream.destroy(new SkeinError('invalid', 'malformed log query'));
    return;
  }
  const lines = async function* (): AsyncGenerator<string> {
    for await (const part of found) yield `${JSON.stringify(part)}\n`;
  };
  pipeline(Readable.from(lines()), stream).catch(() => stream.destroy());
}
