// One peer's report for `skein doctor`: its links to other peers, its clock and its version. Small at any cluster size.

import type { Store } from '../../../consensus/index.ts';
import type { LinkReport, Member, Mesh, PeerId } from '../../../mesh/index.ts';
import { z } from 'zod';
import { extensionSchema, type ExtensionMemory } from './extension-memory.ts';
import { machineSchema, type MachineSurvey, type SurveyMachine } from './machine-survey.ts';

/** The most links without a direct path that are listed; further ones are only counted. */
const LISTED_LINKS_LIMIT = 64;

/** A link younger than this has not had time to show whether datagrams work. */
const SETTLED_MS = 15_000;

const TENANT_LENGTH = 256;

const text = (length: number) => z.string().max(length);
const count = z.number().int().nonnegative();

const peerReportSchema = z.object({
  peer: text(128),
  name: text(253),
  version: text(64),
  wallMs: z.number(),
  /** The announced `host:port` addresses. */
  addresses: z.array(text(256)).max(64),
  direct: count,
  relayed: count,
  /** The slowest round trip over a direct link, in ms. */
  slowestMs: z.number().optional(),
  /** Links to living members that are relayed or missing. */
  crooked: z
    .array(
      z.object({
        peer: text(128),
        path: z.enum(['relayed', 'none']),
        via: text(128).optional(),
        reason: text(1_024).optional(),
        forMs: z.number(),
      }),
    )
    .max(LISTED_LINKS_LIMIT),
  /** How many further relayed or missing links are not listed. */
  omitted: count,
  /** Direct links on which datagrams work, and those on which they do not. */
  datagrams: count,
  noDatagrams: z.array(text(128)).max(LISTED_LINKS_LIMIT),
  machine: machineSchema.optional(),
  /** Slow writes to the peer's Raft log. */
  slowDisk: z.object({ hangingMs: count, recent: count, longestMs: count }).optional(),
  /** Problems with users' webhooks and other extension servers. */
  extensions: extensionSchema.optional(),
  /** The open watches on the peer's API server, and the namespaces and users that hold the most. */
  watches: z
    .object({
      open: count,
      limit: count,
      largest: z
        .array(z.object({ tenant: text(TENANT_LENGTH), watches: count }))
        .max(LISTED_LINKS_LIMIT),
    })
    .optional(),
});

export type PeerReport = z.infer<typeof peerReportSchema>;

/** Checks a report from another peer; undefined when it is invalid. */
export function readPeerReport(value: unknown): PeerReport | undefined {
  const parsed = peerReportSchema.safeParse(value);
  return parsed.success ? parsed.data : undefined;
}

export interface PeerReportSource {
  readonly name: string;
  readonly version: string;
  readonly mesh: Pick<Mesh, 'self' | 'links' | 'member'>;
  readonly store?: Pick<Store, 'status'>;
  readonly survey?: SurveyMachine;
  readonly extensions?: Pick<ExtensionMemory, 'report'>;
  readonly watches?: () => PeerReport['watches'];
}

const isHere = (member: Member | undefined): boolean =>
  member?.status === 'alive' || member?.status === 'suspect';

/**
 * A missing link is not a problem if the link is only opened on demand, and either was never needed or has always
 * opened successfully.
 */
const isIndirect = ({ path, reason }: LinkReport): boolean =>
  path === 'relayed' || (path === 'none' && reason !== undefined);

export function peerReportOf(
  { name, version, mesh, store, extensions: memory, watches }: PeerReportSource,
  wallMs: number,
  monotonicMs: number,
  machine?: MachineSurvey,
): PeerReport {
  const links = mesh.links().filter(({ peer }) => isHere(mesh.member(peer)));
  const direct = links.filter(({ path }) => path === 'direct');
  const settled = direct.filter(({ sinceMs }) => monotonicMs - sinceMs >= SETTLED_MS);
  const crooked = links.filter(isIndirect);
  const extensions = memory?.report();
  const slowDisk = store?.status().slowDisk;
  const slowestMs = Math.max(...direct.map(({ roundTripMs }) => roundTripMs ?? 0));
  return {
    peer: mesh.self,
    name,
    version,
    wallMs,
    addresses: [...(mesh.member(mesh.self)?.addresses ?? [])],
    direct: direct.length,
    relayed: links.filter(({ path }) => path === 'relayed').length,
    ...(slowestMs > 0 && { slowestMs }),
    crooked: crooked.slice(0, LISTED_LINKS_LIMIT).map(({ peer, path, via, reason, sinceMs }) => ({
      peer,
      path: path === 'relayed' ? 'relayed' : 'none',
      ...(via !== undefined && { via }),
      ...(reason !== undefined && { reason: reason.slice(0, 1_024) }),
      forMs: monotonicMs - sinceMs,
    })),
    omitted: Math.max(0, crooked.length - LISTED_LINKS_LIMIT),
    datagrams: direct.filter(({ hasDatagrams }) => hasDatagrams).length,
    noDatagrams: settled
      .filter(({ hasDatagrams }) => !hasDatagrams)
      .map(({ peer }): PeerId => peer)
      .slice(0, LISTED_LINKS_LIMIT),
    ...(machine !== undefined && { machine }),
    ...(slowDisk !== undefined && { slowDisk }),
    ...(extensions !== undefined && { extensions }),
    ...(watches !== undefined && { watches: watches() }),
  };
}
