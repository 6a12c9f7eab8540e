// Finds machines that should serve Ingresses and do not, and namespaces that fill the proxy's configuration.

import type { CheckResult } from '../../../objects/health/finding.ts';
import { NAMESPACE_ENTRIES_LIMIT, TOTAL_ENTRIES_LIMIT } from '../../../objects/ingress/budget.ts';
import { outdatedProxies } from '../../../objects/ingress/ingress-readiness.ts';
import type { ProxyReport } from '../../../objects/ingress/proxy-report.ts';
import { RESERVED_HOSTS } from '../../../objects/ingress/reservations.ts';
import type { Check } from '../examination.ts';

const REMEDIES: Readonly<Record<string, string>> = {
  ProxyMissing: 'install the package haproxy there, version 2.6 or newer',
  PortTaken: 'stop that program, or have it listen elsewhere',
  PortForbidden: 'start the peer as root',
};

export const ingressCheck: Check = ({ closedNodes = [], nodes = [], unasked = [], proxy }) => [
  ...closedNodes.map(({ node, reason, message, port }) => ({
    check: 'ingress',
    severity: 'fault' as const,
    peers: [node],
    sentence: `${node} does not serve ${port === undefined ? 'Ingresses' : `port ${port}, which a Gateway needs`}: ${message}`,
    remedy: REMEDIES[reason] ?? 'see its peer log',
  })),
  ...outdatedProxies(nodes).map(({ node, message }) => ({
    check: 'ingress',
    severity: 'fault' as const,
    peers: [node],
    about: 'program',
    sentence: `${node}: ${message}`,
    remedy: 'install the package haproxy there again; the proxy then reloads by itself',
  })),
  ...unasked.map((sentence) => ({
    check: 'ingress',
    severity: 'fault' as const,
    peers: [],
    about: sentence,
    sentence,
    remedy: 'kubectl annotate --overwrite ingressclass NAME ANNOTATION=VALUE',
  })),
  ...(proxy === undefined ? [] : proxyFindings(proxy)),
];

const NAMED_LIMIT = 5;
const listed = (names: readonly string[]): string =>
  names.slice(0, NAMED_LIMIT).join(', ') + (names.length > NAMED_LIMIT ? ' and others' : '');

/** Problems caused by a single namespace are reported as notes: they do not make the cluster unhealthy. */
function proxyFindings({
  usage,
  rejected,
  invalidReservations,
}: ProxyReport): readonly CheckResult[] {
  const findings: CheckResult[] = [];
  const add = (
    severity: CheckResult['severity'],
    about: string,
    sentence: string,
    remedy: string,
  ) => findings.push({ check: 'ingress', severity, peers: [], about, sentence, remedy });
  const total = usage.reduce((sum, { entries }) => sum + entries, 0);
  const largest = usage.toSorted((a, b) => b.refused - a.refused || b.entries - a.entries);
  const isFilling =
    total > TOTAL_ENTRIES_LIMIT / 2 ||
    usage.some(({ entries, refused }) => refused > 0 || entries > NAMESPACE_ENTRIES_LIMIT / 2);
  if (isFilling) {
    const users = largest.map(
      ({ namespace, entries, refused }) =>
        `${namespace} ${entries}${refused === 0 ? '' : ` (objects over its share: ${refused})`}`,
    );
    const sentence = `the proxy's configuration has ${total} of ${TOTAL_ENTRIES_LIMIT} entries: ${listed(users)}`;
    add('note', 'budget', sentence, 'remove hosts, paths or matches in these namespaces');
  }
  if (rejected.length > 0) {
    const sentence = `the proxy rejects parts of ${listed(rejected)}`;
    add('note', 'rejected', sentence, 'see the Events of these objects');
  }
  if (invalidReservations.length > 0) {
    const sentence = `these host reservations are invalid: ${listed(invalidReservations)}`;
    add(
      'fault',
      'reservations',
      sentence,
      `write each host once in ${RESERVED_HOSTS}, as HOST=NAMESPACE`,
    );
  }
  return findings;
}
