// Symptoms of certificates of Ingresses and Gateways: missing, for another host, or about to expire.

import { X509Certificate } from 'node:crypto';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { COMPOSE_PROJECT_LABEL } from '../../../kinds/pod/compose-pod.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import { listGateway, type Gateway } from '../../../objects/ingress/gateway/gateway-kinds.ts';
import { mayRefer } from '../../../objects/ingress/gateway/reference-grants.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { acmeRemedies, describeRemedy, editRemedy } from './remedies.ts';
import {
  createdMs,
  eventsAbout,
  MINUTE_MS,
  shortened,
  subjectOf,
  subjectText,
  type Observations,
  type Problem,
} from './symptom.ts';

export const CERTIFICATE_MISSING = 'certificate-missing';

/** What a certificate depends on. A change of the workload behind it is no cause. */
const CERTIFICATE_SOURCES: readonly string[] = [
  'ingresses',
  'ingressclasses',
  'gateways',
  'secrets',
];

const DAY_MS = 86_400_000;
/** An ACME order usually takes seconds. */
const ISSUANCE_MS = MINUTE_MS;
/** ACME replaces a certificate within this time after a host was added. */
const MISMATCH_AFTER_MS = 120_000;
/**
 * A symptom begins when this share of the lifetime is left, but at most this long before the end. Automatic renewal
 * happens when a third is left.
 */
const LEADS = [
  { severity: 'critical', share: 1 / 24, limitMs: DAY_MS },
  { severity: 'warning', share: 1 / 6, limitMs: 7 * DAY_MS },
] as const;

type Secret = Stored<'Secret'>;

interface Validity {
  readonly startsMs: number;
  readonly endsMs: number;
  readonly isValidFor: (host: string) => boolean;
  /** The names for which the certificate is valid. */
  readonly names: string;
}

/** Stored objects are immutable, so results can be cached by identity. */
const known = new WeakMap<object, Validity | undefined>();

function validityOf(secret: Secret): Validity | undefined {
  if (!known.has(secret)) known.set(secret, readValidity(secret));
  return known.get(secret);
}

function alternativeNamesOf(certificate: X509Certificate): string | undefined {
  try {
    return certificate.subjectAltName?.replaceAll('DNS:', '');
  } catch {
    // Node throws if the extension has no names.
    return undefined;
  }
}

function readValidity({ data }: Secret): Validity | undefined {
  try {
    const certificate = new X509Certificate(Buffer.from(data?.['tls.crt'] ?? '', 'base64'));
    return {
      startsMs: Date.parse(certificate.validFrom),
      endsMs: Date.parse(certificate.validTo),
      isValidFor: (host) => certificate.checkHost(host.replace('*', 'any')) !== undefined,
      names: shortened(alternativeNamesOf(certificate) || certificate.subject),
    };
  } catch {
    // The Ingress or Gateway already reports the invalid certificate.
    return undefined;
  }
}

/** A reference from an Ingress or a Gateway to the Secret with a certificate. */
interface CertificateUse {
  readonly user: Subject;
  readonly secret: Subject;
  readonly hosts: readonly string[];
}

function usesOf(kind: string, object: KubernetesObject): readonly CertificateUse[] {
  if (kind !== 'Ingress' && kind !== 'Gateway') return [];
  const user = subjectOf(kind, object);
  const use = (
    name: string,
    hosts: readonly string[],
    namespace = user.namespace,
  ): CertificateUse => ({
    user,
    secret: { kind: 'Secret', namespace, name },
    hosts,
  });
  if (kind === 'Ingress') {
    const { tls = [] } = (object as Stored<'Ingress'>).spec ?? {};
    return tls.flatMap(({ secretName, hosts = [] }) => (secretName ? use(secretName, hosts) : []));
  }
  return (object as Gateway).spec.listeners.flatMap(({ tls, hostname }) =>
    (tls?.certificateRefs ?? [])
      .filter((reference) => (reference.kind ?? 'Secret') === 'Secret')
      .map(({ name, namespace }) => use(name, hostname ? [hostname] : [], namespace)),
  );
}

/** The Secrets with the certificates that an Ingress or a Gateway serves. Other kinds have none. */
export const certificatesOf = (kind: string, object: KubernetesObject): readonly Subject[] =>
  usesOf(kind, object).map(({ secret }) => secret);

/** The uses of a namespace's Secrets. A Gateway may be in another namespace. */
export const certificateUsesIn = (
  view: Observations['view'],
  namespace: string,
): readonly CertificateUse[] =>
  [
    ...view.list('Ingress', namespace).flatMap((one) => usesOf('Ingress', one)),
    ...listGateway(view, 'Gateway').flatMap((one) => usesOf('Gateway', one)),
  ].filter(
    ({ user, secret }) =>
      secret.namespace === namespace && mayRefer(view, user, { ...secret, kind: 'Secret' }),
  );

/** A listener of a Gateway may have a certificate for each of its hosts, so only Ingresses are checked. */
function nameProblems(
  secret: Secret,
  uses: readonly CertificateUse[],
  { isValidFor, names }: Validity,
): readonly Problem[] {
  return uses
    .filter(({ user }) => user.kind === 'Ingress')
    .flatMap(({ user, hosts }) =>
      hosts.filter((host) => !isValidFor(host)).map((host) => ({ user, host })),
    )
    .slice(0, 1)
    .map(({ user, host }) => ({
      rule: 'certificate-mismatch',
      dependsOn: CERTIFICATE_SOURCES,
      impact: 'outage',
      severity: 'critical',
      title: `Browsers refuse the certificate of ${host}`,
      why: `${subjectText(user)} takes it from Secret ${secret.metadata.name}, but it is valid only for ${names}`,
      remedies: [
        editRemedy(
          `Name a Secret with a certificate for ${host}, or a new one if ACME is on`,
          user,
        ),
      ],
      afterMs: MISMATCH_AFTER_MS,
    }));
}

export function certificateProblems(
  secret: Secret,
  { view, nowMs }: Observations,
): readonly Problem[] {
  if (secret.type !== 'kubernetes.io/tls') return [];
  const { name, namespace } = secret.metadata;
  const uses = certificateUsesIn(view, namespace).filter((use) => use.secret.name === name);
  const validity = validityOf(secret);
  if (uses.length === 0 || validity === undefined) return [];
  const { startsMs, endsMs } = validity;
  const named = [...new Set(uses.flatMap(({ hosts }) => hosts))].join(', ');
  const problem = {
    rule: 'certificate-ends',
    dependsOn: CERTIFICATE_SOURCES,
    impact: nowMs < endsMs ? 'risk' : 'outage',
    title: `The certificate for ${named === '' ? `${namespace}/${name}` : named} is valid only until ${timestamp(endsMs)}`,
    why: `it is in Secret ${namespace}/${name}, and browsers reject it after that`,
    remedies: [
      describeRemedy(
        'Replace the certificate in the Secret, or see why ACME did not renew it',
        uses[0]!.user,
      ),
    ],
    afterMs: 0,
  } as const;
  // The critical symptom replaces the warning once its start time is reached.
  const endings = LEADS.map(({ severity, share, limitMs }) => {
    const sinceMs = endsMs - Math.min(limitMs, Math.round((endsMs - startsMs) * share));
    return { ...problem, severity, sinceMs, normalUntilMs: sinceMs };
  });
  return [...nameProblems(secret, uses, validity), ...endings];
}

export function missingCertificateProblem(
  ingress: Stored<'Ingress'>,
  why: string,
  view: ObjectView,
): Problem {
  const subject = subjectOf('Ingress', ingress);
  const lines = eventsAbout(view, ingress)
    .filter(
      ({ type, reason = '', message }) =>
        type === 'Warning' && reason.startsWith('Certificate') && message !== why,
    )
    .map(({ message = '' }) => shortened(message));
  const edit = editRemedy(
    'Correct its secretName, or create that Secret with `skein create secret tls`',
    subject,
  );
  const turnOn = acmeRemedies(view);
  const hasFailedOrder = turnOn.length === 0 && lines.length > 0;
  const check = describeRemedy(
    'Check that its hosts resolve to the machines and that port 80 is open, and read why the order failed',
    subject,
  );
  const acme = hasFailedOrder ? [check] : turnOn;
  // `skein deploy` generates the name of the Secret, so that is not where the mistake is.
  const isGenerated = ingress.metadata.labels?.[COMPOSE_PROJECT_LABEL] !== undefined;
  return {
    rule: CERTIFICATE_MISSING,
    dependsOn: CERTIFICATE_SOURCES,
    impact: 'degraded',
    title: `${subjectText(subject)} has no valid certificate`,
    why,
    evidence: lines.length === 0 ? [] : [{ label: 'Events', lines: lines.slice(0, 2) }],
    remedies: isGenerated || hasFailedOrder ? [...acme, edit] : [edit, ...acme],
    normalUntilMs: createdMs(ingress) + ISSUANCE_MS,
    afterMs: 10 * MINUTE_MS,
  };
}
