// Validates a signer's response to a PodCertificateRequest: it is written once, and its certificate must match the
// request.

import type { X509Certificate } from 'node:crypto';
import type { Condition } from '../meta/conditions.ts';
import { invalid, invalidWithout, required, tooLong } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { oneOf, sameValue } from '../rules/field-rules.ts';
import type { PodCertificateRequest } from './certificate-kinds.ts';
import { certificateIn, pemBlocks } from './pem-blocks.ts';
import { requestedKey } from './requested-key.ts';
import { SHORTEST_LIFETIME_SECONDS, DEFAULT_LIFETIME_SECONDS } from './signer-rules.ts';

type Errors = readonly FieldError[];
type Request = Readonly<PodCertificateRequest>;

const ANSWERS = ['Issued', 'Denied', 'Failed'];
const CHAIN = 'status.certificateChain';
const CHAIN_LIMIT = 100 * 1_024;
/** The minimum distance between the start of a renewal and either end of the certificate's lifetime. */
const MARGIN_MS = 10 * 60_000;

/** The signer's final condition; undefined until the signer has responded. */
export const answerOf = ({ status }: Request): Readonly<Condition> | undefined =>
  status?.conditions?.[0];

export function validateAnswer(next: Request, old: Request): Errors {
  const { conditions = [], ...issued } = next.status ?? {};
  const errors = conditions.flatMap(({ type, status }, i) => {
    const at = `status.conditions[${i}]`;
    const onlyOne = 'There may be at most one condition with type "Issued", "Denied", or "Failed"';
    return [
      ...oneOf(`${at}.type`, type, ANSWERS),
      ...oneOf(`${at}.status`, status, ['True']),
      ...(i === 0 ? [] : [invalid(`${at}.type`, type, onlyOne)]),
    ];
  });
  if (errors.length > 0 || sameValue(next.status ?? {}, old.status ?? {})) return errors;
  if (answerOf(old) !== undefined) {
    const detail = 'immutable after PodCertificateRequest is issued, denied, or failed';
    return [invalidWithout('status', detail)];
  }
  if (answerOf(next)?.type === 'Issued') return validateIssued(next);
  const detail = 'non-condition status fields must be empty unless the request is issued';
  return sameValue(issued, {}) ? [] : [invalidWithout('status', detail)];
}

function validateIssued(request: Request): Errors {
  const { certificateChain = '' } = request.status ?? {};
  if (certificateChain.length > CHAIN_LIMIT) return [tooLong(CHAIN, CHAIN_LIMIT)];
  const chain = pemBlocks(certificateChain).map(certificateIn);
  const broken = chain.flatMap((one, i) =>
    typeof one === 'string' ? [invalidWithout(CHAIN, `entry ${i} ${one}`)] : [],
  );
  if (broken.length > 0) return broken;
  const [leaf] = chain as readonly X509Certificate[];
  if (leaf === undefined) {
    return [
      invalidWithout(CHAIN, 'issued certificate chain must contain at least one certificate'),
    ];
  }
  return isFor(leaf, request)
    ? validateTimes(request, Date.parse(leaf.validFrom), Date.parse(leaf.validTo))
    : [invalidWithout(CHAIN, 'leaf certificate was not issued to the requested public key')];
}

function isFor(leaf: X509Certificate, { spec }: Request): boolean {
  const key = requestedKey(spec?.stubPKCS10Request ?? '');
  try {
    // Keys are compared as DER, because key objects of different types cannot be compared.
    const form = { format: 'der', type: 'spki' } as const;
    return typeof key !== 'string' && key.export(form).equals(leaf.publicKey.export(form));
  } catch {
    return false;
  }
}

function validateTimes({ spec, status = {} }: Request, fromMs: number, untilMs: number): Errors {
  const within = (
    field: 'notBefore' | 'notAfter' | 'beginRefreshAt',
    [leastMs, mostMs]: readonly [number, number],
    rule: string,
  ): Errors => {
    const time = status[field];
    if (time === undefined) return [required(`status.${field}`, rule)];
    const isRight = Date.parse(time) >= leastMs && Date.parse(time) <= mostMs;
    return isRight ? [] : [invalid(`status.${field}`, time, rule)];
  };
  const seconds = (untilMs - fromMs) / 1_000;
  const longest = spec?.maxExpirationSeconds ?? DEFAULT_LIFETIME_SECONDS;
  const lifetimeMessage = `leaf certificate lifetime must be >= 1 hour and <= spec.maxExpirationSeconds (${longest})`;
  return [
    ...within('notBefore', [fromMs, fromMs], 'must be the NotBefore time of the leaf certificate'),
    ...within('notAfter', [untilMs, untilMs], 'must be the NotAfter time of the leaf certificate'),
    ...within(
      'beginRefreshAt',
      [fromMs + MARGIN_MS, untilMs - MARGIN_MS],
      'must be at least 10 minutes after status.notBefore and before status.notAfter',
    ),
    ...(seconds >= SHORTEST_LIFETIME_SECONDS && seconds <= longest
      ? []
      : [invalid(CHAIN, seconds, lifetimeMessage)]),
  ];
}
