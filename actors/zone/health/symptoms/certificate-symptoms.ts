// Symptoms of Ingress certificates that expire soon, so that they are renewed before visitors see warnings.

import { X509Certificate } from 'node:crypto';
import type { Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { describeRemedy } from './remedies.ts';
import { subjectOf, type Observations, type Problem } from './symptom.ts';

const DAY_MS = 86_400_000;
/** A certificate that expires within this time causes a warning. Automatic renewal happens well before that. */
const SOON_MS = 7 * DAY_MS;
const URGENT_MS = DAY_MS;

type Secret = Stored<'Secret'>;

/** Stored objects are immutable, so results can be cached by identity. */
const known = new WeakMap<object, number | undefined>();

function endOf(secret: Secret): number | undefined {
  if (!known.has(secret)) known.set(secret, readEnd(secret));
  return known.get(secret);
}

function readEnd({ data }: Secret): number | undefined {
  try {
    const { validTo } = new X509Certificate(Buffer.from(data?.['tls.crt'] ?? '', 'base64'));
    return Date.parse(validTo);
  } catch {
    // The Ingress already has an Event about the invalid certificate.
    return undefined;
  }
}

/** The Secrets with the certificates that the Ingress serves. */
export const secretsOf = ({ spec }: Stored<'Ingress'>): readonly string[] =>
  (spec?.tls ?? []).flatMap(({ secretName = '' }) => (secretName === '' ? [] : [secretName]));

export function certificateProblems(
  secret: Secret,
  { view, nowMs }: Observations,
): readonly Problem[] {
  if (secret.type !== 'kubernetes.io/tls') return [];
  const { name, namespace } = secret.metadata;
  const users = view.list('Ingress', namespace).filter((one) => secretsOf(one).includes(name));
  const endsMs = endOf(secret);
  if (users.length === 0 || endsMs === undefined) return [];
  const hosts = users.flatMap(({ spec }) =>
    (spec?.tls ?? []).filter(({ secretName }) => secretName === name).flatMap((one) => one.hosts),
  );
  const named = hosts.filter((host) => host !== undefined).join(', ');
  const problem = {
    rule: 'certificate-ends',
    impact: nowMs < endsMs ? 'risk' : 'outage',
    // An alert keeps its text, even after the certificate has expired.
    title: `The certificate for ${named === '' ? `${namespace}/${name}` : named} is valid only until ${timestamp(endsMs)}`,
    why: `it is in Secret ${namespace}/${name}, and browsers reject it after that`,
    remedies: [
      describeRemedy(
        'Replace the certificate in the Secret, or see why ACME did not renew it',
        subjectOf('Ingress', users[0]!),
      ),
    ],
    afterMs: 0,
  } as const;
  // The critical symptom replaces the warning once its start time is reached.
  return (
    [
      ['critical', URGENT_MS],
      ['warning', SOON_MS],
    ] as const
  ).map(([severity, leadMs]) => ({
    ...problem,
    severity,
    sinceMs: endsMs - leadMs,
    normalUntilMs: endsMs - leadMs,
  }));
}
