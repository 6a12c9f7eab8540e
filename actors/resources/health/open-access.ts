// Findings about access that an earlier release has left open. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { CheckResult } from '../../objects/health/finding.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { hasUnconfirmedIps, UNCONFIRMED_IPS } from '../../objects/routing/external-ips.ts';
import { unlimitedTokens } from '../../zone/pki/join-tokens.ts';
import { timeText } from '../extra-replies.ts';
import { unconfirmedIn, grantCommand } from '../../objects/access/namespace-grants.ts';
import { exceptedPorts } from '../../node/health/firewall-exceptions.ts';
import {
  nodesWithoutRule,
  exceptionFor,
  nodeNames,
  openingOn,
} from '../../objects/routing/firewall-defaults.ts';
import { databaseOf } from '../../node/health/published-ports.ts';
import { hasMigrated } from '../../objects/upgrade/migration.ts';
import { namedZonesMigration } from '../../objects/federation/named-zones.ts';
import { spreadOf } from '../../objects/federation/charter.ts';

const FAULT = { check: 'exposure', severity: 'fault', peers: [] } as const;

const tokenFindings = (records: StoreView, nowMs: number): readonly CheckResult[] =>
  unlimitedTokens(records, nowMs).map(({ id, usesLeft, expiresAtMs }) => ({
    ...FAULT,
    about: `token ${id}`,
    sentence: `the join token ${id} admits ${usesLeft} more machines until ${timeText(expiresAtMs)}, and each of them can read all Secrets`,
    remedy: `skein token revoke ${id}; skein token create --uses N prints one for as many as you need`,
  }));

const externalIpFindings = (view: Pick<ObjectView, 'list'>): readonly CheckResult[] =>
  view
    .list('Service')
    .filter(hasUnconfirmedIps)
    .map(({ metadata: { namespace, name }, spec }) => ({
      ...FAULT,
      about: `Service ${namespace}/${name}`,
      sentence: `Service ${namespace}/${name} gets the traffic of all pods to ${spec!.externalIPs!.join(', ')}, and no administrator has confirmed that`,
      remedy: `to end it, skein patch service ${name} -n ${namespace} -p '{"spec":{"externalIPs":null}}'; to confirm it, skein annotate service ${name} -n ${namespace} ${UNCONFIRMED_IPS}-`,
    }));

const writerFindings = (view: Pick<ObjectView, 'list'>): readonly CheckResult[] =>
  view.list('Namespace').flatMap((namespace) => {
    const { name } = namespace.metadata;
    const writers = unconfirmedIn(namespace, 'trusted-writers');
    if (writers.length === 0) return [];
    return {
      ...FAULT,
      about: `writers of namespace ${name}`,
      sentence: `${writers.join(', ')} may write in namespace ${name}, and so control the machines, and no administrator has confirmed that`,
      remedy: `to end it, ${grantCommand(name, 'trusted-writers', [])}; to confirm it, ${grantCommand(name, 'trusted-writers', writers)}`,
    };
  });

function metadataFindings(view: Pick<ObjectView, 'list'>): readonly CheckResult[] {
  const names = view
    .list('Namespace')
    .filter((namespace) => unconfirmedIn(namespace, 'metadata-access').length > 0)
    .map(({ metadata }) => metadata.name);
  if (names.length === 0) return [];
  return [
    {
      ...FAULT,
      about: 'metadata addresses',
      sentence: `the pods of the namespaces ${names.join(', ')} may read their machines' credentials from the cloud's metadata addresses, and no administrator has confirmed that`,
      remedy: `to end it, ${grantCommand(names.join(' '), 'metadata-access', ['deny'])}; for a namespace that uses the machine's cloud role, set allow instead`,
    },
  ];
}

/** An exception is risky only where it opens what a firewall closes. */
function firewallFindings(view: Pick<ObjectView, 'list'>): readonly CheckResult[] {
  const passing = exceptedPorts(view)
    .filter(({ isConfirmed }) => !isConfirmed)
    .map((port) => {
      const own = view
        .list('Node')
        .filter(({ metadata }) => (port.node ?? metadata.name) === metadata.name);
      return { port, nodes: nodesWithoutRule(own, port) };
    })
    .filter(({ nodes }) => nodes.length > 0);
  return [...Map.groupBy(passing, ({ port }) => port.namespace)].map(([namespace, all]) => {
    const ports = all.map(
      ({ port }) => `${exceptionFor(port)} (${databaseOf(port) ?? port.owner})`,
    );
    const [node] = all[0]!.nodes;
    return {
      ...FAULT,
      about: `ports of namespace ${namespace}`,
      sentence: `namespace ${namespace} is reachable at ${ports.join(', ')}, although the firewall of ${nodeNames(all[0]!.nodes)} denies by default`,
      remedy: `open the ports that visitors need on each machine, as with ${openingOn(node!, all[0]!.port)}; then close the others: ${grantCommand(namespace, 'firewall-exceptions', [])}`,
    };
  });
}

const spreadFindings = (
  view: Pick<ObjectView, 'list'>,
  records: StoreView,
): readonly CheckResult[] =>
  (hasMigrated(records, namedZonesMigration) ? view.list('Placement') : [])
    .filter(
      ({ metadata, spec }) =>
        spec?.zones === undefined && spreadOf(records, metadata.namespace)?.isHome !== false,
    )
    .map(({ metadata: { namespace } }) => ({
      ...FAULT,
      about: `spread of namespace ${namespace}`,
      sentence: `namespace ${namespace} goes with its Secrets to every zone that joins`,
      remedy: `once the zones that should have it are federated: skein spread ${namespace}`,
    }));

export const openAccessFindings = (
  view: Pick<ObjectView, 'list'>,
  records: StoreView,
  nowMs: number,
): readonly CheckResult[] => [
  ...tokenFindings(records, nowMs),
  ...externalIpFindings(view),
  ...writerFindings(view),
  ...metadataFindings(view),
  ...firewallFindings(view),
  ...spreadFindings(view, records),
];
