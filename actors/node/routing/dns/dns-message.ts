// Parses and encodes DNS messages: one question of at most 255 bytes, and answers within the client's size.

import { decode, encode, type Answer, type Question } from 'dns-packet';
import { orUndefined } from '../../../../runtime/index.ts';
import { CLUSTER_DOMAIN } from '../../../objects/routing/cluster-addresses.ts';
import type { ClusterRecord } from './cluster-records.ts';

const HEADER_BYTES = 12;
/** The longest question: header, name, type and class. */
const QUESTION_LIMIT = HEADER_BYTES + 255 + 4;
const OPT = 41;
/** The size of the EDNS OPT record, which carries the client's size limit, and the limit for clients without EDNS. */
const OPT_BYTES = 11;
const PLAIN_LIMIT = 512;
/** The largest datagram that every network passes unfragmented. */
const DATAGRAM_LIMIT = 1_232;
const STREAM_LIMIT = 65_535;

export const RCODE = {
  ok: 0,
  malformed: 1,
  failed: 2,
  noSuchName: 3,
  unknown: 4,
  refused: 5,
  /** BADVERS, whose upper bits are in the OPT record. */
  badVersion: 16,
} as const;

const IS_REPLY = 0x8000;
const OPCODE = 0x7800;
const AUTHORITATIVE = 0x0400;
const TRUNCATED = 0x0200;
const RECURSION_DESIRED = 0x0100;
const RECURSION_AVAILABLE = 0x0080;

/** A valid query. */
export interface DnsQuery {
  readonly id: number;
  readonly isRecursive: boolean;
  /** In lower case, without a trailing dot; '' for the root. */
  readonly name: string;
  readonly type: Question['type'];
  /** The question section as it was sent, which the reply repeats. */
  readonly section: Buffer;
  /** The longest answer that the client accepts. */
  readonly mostBytes: number;
  readonly hasExtension: boolean;
  /** The EDNS version; 0 without EDNS. */
  readonly extensionVersion: number;
}

/** A record that is a Buffer is encoded already. */
export interface DnsOutcome<R = Answer> {
  readonly rcode: number;
  readonly answers: readonly R[];
  readonly authorities: readonly R[];
}

/** The immediate reply to an invalid query; undefined when there must be none. */
export type ParsedQuery =
  | { readonly type: 'asked'; readonly asked: DnsQuery }
  | { readonly type: 'refused'; readonly reply: Buffer | undefined };

export function readQuestion(message: Buffer, isDatagram: boolean): ParsedQuery {
  if (message.length < HEADER_BYTES) return { type: 'refused', reply: undefined };
  const flags = message.readUInt16BE(2);
  // A reply must never be answered, or two servers would answer each other forever.
  if ((flags & IS_REPLY) !== 0) return { type: 'refused', reply: undefined };
  if ((flags & OPCODE) !== 0) return refusal(message, RCODE.unknown);
  const [questions, answers, authorities] = [4, 6, 8].map((at) => message.readUInt16BE(at));
  if (questions !== 1 || answers !== 0 || authorities !== 0) {
    return refusal(message, RCODE.malformed);
  }
  const read = readSection(message);
  if (read === undefined) return refusal(message, RCODE.malformed);
  const { question, end } = read;
  if (question.class !== 'IN') return refusal(message, RCODE.refused);
  const hasExtension =
    message.length >= end + OPT_BYTES &&
    message[end] === 0 &&
    message.readUInt16BE(end + 1) === OPT;
  const taken = hasExtension ? message.readUInt16BE(end + 3) : PLAIN_LIMIT;
  return {
    type: 'asked',
    asked: {
      id: message.readUInt16BE(0),
      isRecursive: (flags & RECURSION_DESIRED) !== 0,
      name: question.name === '.' ? '' : question.name.toLowerCase(),
      type: question.type,
      section: Buffer.from(message.subarray(HEADER_BYTES, end)),
      mostBytes: isDatagram ? Math.min(Math.max(taken, PLAIN_LIMIT), DATAGRAM_LIMIT) : STREAM_LIMIT,
      hasExtension,
      extensionVersion: hasExtension ? message[end + 6]! : 0,
    },
  };
}

/** Reads only the question, and nothing after it. */
function readSection(message: Buffer): { question: Question; end: number } | undefined {
  const alone = Buffer.from(message.subarray(0, QUESTION_LIMIT));
  alone.fill(0, 6, HEADER_BYTES);
  try {
    const question = decode(alone).questions?.[0];
    return question === undefined ? undefined : { question, end: decode.bytes };
  } catch {
    return undefined;
  }
}

function refusal(message: Buffer, rcode: number): ParsedQuery {
  const reply = Buffer.alloc(HEADER_BYTES);
  reply.writeUInt16BE(message.readUInt16BE(0), 0);
  reply.writeUInt16BE(IS_REPLY | (message.readUInt16BE(2) & OPCODE) | rcode, 2);
  return { type: 'refused', reply };
}

export interface ReplyFlags {
  readonly isAuthoritative: boolean;
  readonly offersRecursion?: boolean;
  readonly isTruncated?: boolean;
}

/** As many answers as fit; if some are missing, the client asks again over TCP. */
export function printReply(
  asked: DnsQuery,
  { rcode, answers, authorities }: DnsOutcome<Answer | Buffer>,
  given: ReplyFlags = { isAuthoritative: true, offersRecursion: true },
): Buffer {
  const extension = asked.hasExtension ? [printExtension(rcode)] : [];
  let freeBytes =
    asked.mostBytes - HEADER_BYTES - asked.section.length - extension.length * OPT_BYTES;
  const fitting = (records: readonly (Answer | Buffer)[]): readonly Buffer[] => {
    const taken: Buffer[] = [];
    for (const record of records) {
      const bytes = Buffer.isBuffer(record)
        ? record
        : printRecord(record, record.name === asked.name);
      if (bytes.length > freeBytes) break;
      freeBytes -= bytes.length;
      taken.push(bytes);
    }
    return taken;
  };
  const first = fitting(answers);
  const second = fitting(authorities);
  const header = Buffer.alloc(HEADER_BYTES);
  const flags =
    IS_REPLY |
    (given.isAuthoritative ? AUTHORITATIVE : 0) |
    (given.offersRecursion === true ? RECURSION_AVAILABLE : 0) |
    (asked.isRecursive ? RECURSION_DESIRED : 0) |
    (given.isTruncated === true || first.length < answers.length ? TRUNCATED : 0);
  const counts = [
    asked.id,
    flags | (rcode & 0xf),
    1,
    first.length,
    second.length,
    extension.length,
  ];
  for (const [index, count] of counts.entries()) header.writeUInt16BE(count, 2 * index);
  return Buffer.concat([header, asked.section, ...first, ...second, ...extension]);
}

/** Most records have the name of the question, which a two-byte compression pointer can refer to. */
export function printRecord(record: Answer, hasNameOfQuestion: boolean): Buffer {
  if (!hasNameOfQuestion) return encode({ answers: [record] }).subarray(HEADER_BYTES);
  const nameless = encode({ answers: [{ ...record, name: '.' }] }).subarray(HEADER_BYTES + 1);
  return Buffer.concat([Buffer.from([0xc0, HEADER_BYTES]), nameless]);
}

function printExtension(rcode: number): Buffer {
  const bytes = Buffer.alloc(OPT_BYTES);
  bytes.writeUInt16BE(OPT, 1);
  bytes.writeUInt16BE(DATAGRAM_LIMIT, 3);
  bytes[5] = rcode >> 4;
  return bytes;
}

/** Names change with their pods, so answers must not be cached for long. */
const TTL_SECONDS = 5;

export const answerOf = (name: string, record: ClusterRecord): Answer => ({
  ...record,
  name,
  ttl: TTL_SECONDS,
  class: 'IN',
});

/** The SOA record of a negative answer, which says how long that may be cached. */
export const startOfAuthority = (zone: string): Answer => ({
  type: 'SOA',
  name: zone,
  ttl: TTL_SECONDS,
  class: 'IN',
  data: {
    mname: `ns.dns.${CLUSTER_DOMAIN}`,
    rname: `hostmaster.${CLUSTER_DOMAIN}`,
    serial: 1,
    refresh: 7_200,
    retry: 1_800,
    expire: 86_400,
    minimum: TTL_SECONDS,
  },
});

/** A query from this server; the sender sets its id. */
export const printQuestion = (name: string, type: Question['type']): Buffer =>
  encode({ type: 'query', flags: RECURSION_DESIRED, questions: [{ name, type }] });

/** Parses another server's answer; undefined when it is invalid. */
export function readReply(
  reply: Buffer,
): { readonly rcode: number; readonly answers: readonly Answer[] } | undefined {
  return orUndefined(() => ({ rcode: rcodeOf(reply), answers: decode(reply).answers ?? [] }));
}

export const rcodeOf = (reply: Buffer): number => reply.readUInt16BE(2) & 0xf;

/** Whether a reply has records that answer its question. */
export const hasAnswers = (reply: Buffer): boolean =>
  rcodeOf(reply) === RCODE.ok && reply.readUInt16BE(6) > 0;

export const isTruncated = (reply: Buffer): boolean => (reply.readUInt16BE(2) & TRUNCATED) !== 0;

/** Whether the answer belongs to the question: id, name, type and class are equal. */
export function isReplyTo(question: Buffer, reply: Buffer): boolean {
  if (reply.length < HEADER_BYTES || (reply.readUInt16BE(2) & IS_REPLY) === 0) return false;
  const asked = readSection(question)?.question;
  const answered = readSection(reply)?.question;
  return (
    reply.readUInt16BE(0) === question.readUInt16BE(0) &&
    asked !== undefined &&
    asked.name.toLowerCase() === answered?.name.toLowerCase() &&
    asked.type === answered.type &&
    asked.class === answered.class
  );
}
