// Certificates of Ingresses that end soon, so that somebody renews them before visitors are warned.

import { X509Certificate } from 'node:crypto';
import type { Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Symptom } from '../alert.ts';

const DAY_MS = 86_400_000;
/** What renews certificates does so long before. */
const SOON_MS = 7 * DAY_MS;
const URGENT_MS = DAY_MS;

type Secret = Stored<'Secret'>;

/** Objects in the store never change: there are new ones instead. */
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
    // The Ingress has a note about it.
    return undefined;
  }
}

/** The Secrets that the Ingress shows to visitors. */
export const secretsOf = ({ spec }: Stored<'Ingress'>): readonly string[] =>
  (spec?.tls ?? []).flatMap(({ secretName = '' }) => (secretName === '' ? [] : [secretName]));

export function certificateSymptoms(
  secret: Secret,
  view: Pick<ObjectView, 'list'>,
): readonly Symptom[] {
  if (secret.type !== 'kubernetes.io/tls') return [];
  const { name = '', namespace = '' } = secret.metadata ?? {};
  const users = view.list('Ingress', namespace).filter((one) => secretsOf(one).includes(name));
  const endsMs = endOf(secret);
  if (users.length === 0 || endsMs === undefined) return [];
  const hosts = users.flatMap(({ spec }) =>
    (spec?.tls ?? []).filter(({ secretName }) => secretName === name).flatMap((one) => one.hosts),
  );
  const named = hosts.filter((host) => host !== undefined).join(', ');
  const thing = { kind: 'Secret', namespace, name };
  const told = {
    ...thing,
    rule: 'certificate-ends',
    // An alert keeps its words, also when that time has passed.
    title: `The certificate for ${named === '' ? `${namespace}/${name}` : named} is valid only until ${timestamp(endsMs)}`,
    why: `it is in Secret ${namespace}/${name}, and browsers refuse it after that`,
    remedy: `See why nobody renewed it: skein describe ingress/${users[0]!.metadata?.name ?? ''} -n ${namespace}`,
    afterMs: 0,
  };
  // The urgent one takes the place of the other when its time has come.
  return [
    { ...told, severity: 'critical', sinceMs: endsMs - URGENT_MS },
    { ...told, severity: 'warning', sinceMs: endsMs - SOON_MS },
  ];
}
