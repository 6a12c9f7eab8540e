// Delegated domains as an API resource, with their name servers, names and endpoints as this peer sees them.

import { z } from 'zod';
import { ok } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { targetsOf } from '../../node/global-dns/domain-plan.ts';
import { targetKey } from '../../node/global-dns/endpoint-selection.ts';
import {
  groupsOf,
  namesOf,
  probeAll,
  withProbes,
  type NameServerDependencies,
  type NameServerStatus,
} from '../../node/global-dns/name-server-actor.ts';
import type { NameServerHost } from '../../node/global-dns/name-server.ts';
import { charterOf, ownZone, type CharterClient } from '../../objects/federation/charter.ts';
import type { DelegatedDomain, DomainServer } from '../../objects/global-dns/delegated-domain.ts';
import {
  domainsOf,
  normalDomain,
  parentRecords,
  withDomain,
} from '../../objects/global-dns/domains.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';

const KIND = 'DelegatedDomain';

export interface DomainDependencies extends NameServerDependencies {
  /** Without it, nothing is probed. */
  readonly host: NameServerHost | undefined;
  readonly charter: Pick<CharterClient, 'change'>;
  readonly nodeName: string;
  readonly status: () => NameServerStatus;
}

const domainSpec = z.strictObject({
  servers: z
    .array(z.string().max(320))
    .max(16)
    .optional()
    .describe('the name servers, each as NODE or ZONE/NODE; by default one in each zone'),
});
const domainBody = z.object({
  metadata: z.object({ name: z.string() }),
  spec: domainSpec.optional(),
});

async function serverProblem(
  { host, endpoints, store, nodeName, status }: DomainDependencies,
  domain: string,
  { zone, node, addresses }: DomainServer,
): Promise<string | undefined> {
  const present = endpoints().find((one) => one.zone === zone && one.node === node)?.addresses;
  if (present !== undefined && present.join() !== addresses.join()) {
    return `its machine now has ${present.join(', ')}: run skein dns add ${domain}, and update the parent domain`;
  }
  const answers = await Promise.all(addresses.map(async (one) => host?.isAnswering(one, domain)));
  const silent = addresses.filter((_, i) => !answers[i]);
  if (silent.length === 0) return undefined;
  const failure = zone === ownZone(store.view) && node === nodeName ? status().failure : undefined;
  return (
    failure ?? `no answer at ${silent.join(', ')}: check its peer's log, and that port 53 is open`
  );
}

/** A peer that is no name server has no history of probes, and probes once. */
async function observe(deps: DomainDependencies, domain: DelegatedDomain) {
  const names = namesOf(deps, domain);
  const { health } = deps.status();
  const unknown = targetsOf(groupsOf(deps, names)).filter((one) => !health.has(targetKey(one)));
  const [probes, problems] = await Promise.all([
    deps.host === undefined ? [] : probeAll(deps.host, unknown),
    Promise.all(domain.servers.map((server) => serverProblem(deps, domain.name, server))),
  ]);
  const groups = groupsOf(deps, names, new Map([...health, ...withProbes(undefined, probes, 0)]));
  const addresses = new Map(
    groups.flatMap((group) => {
      const answered = group.targets.flatMap((one) => (one.isAnswered ? one.address : []));
      return group.names.map(({ name }) => [name, answered]);
    }),
  );
  const targets = groups.flatMap((group) => group.targets);
  const endpoints = new Map(
    targets.map(({ zone, node, address, port, problem, isAnswered: answered }) => [
      `${address} ${port} ${problem} ${answered}`,
      { zone, node, address, port, answered, problem },
    ]),
  );
  return {
    servers: domain.servers.map((server, i) => ({ ...server, problem: problems[i] })),
    endpoints: [...endpoints.values()],
    names: names.map(({ name, source, excluded }) => ({
      name,
      source,
      addresses: addresses.get(name) ?? [],
      excluded,
    })),
  };
}

const objectOf = <Status extends object>(domain: DelegatedDomain, status: Status) => ({
  kind: KIND,
  apiVersion,
  metadata: { name: domain.name },
  spec: { servers: domain.servers.map(({ zone, node }) => `${zone}/${node}`) },
  status: { parentRecords: parentRecords(domain), ...status },
});

/** Only a get and a list have the results of probes. */
export type DomainObject = BuiltBy<typeof objectOf<Awaited<ReturnType<typeof observe>>>>;

function addDomain(deps: DomainDependencies, body: unknown): ReturnType<ExtraResource['handler']> {
  const { store, charter, endpoints } = deps;
  const parsed = domainBody.safeParse(body);
  if (!parsed.success) {
    const { path, message } = parsed.error.issues[0]!;
    return refuse('invalid', `${path.join('.')}: ${message}`);
  }
  const name = normalDomain(parsed.data.metadata.name);
  const wanted = parsed.data.spec?.servers ?? [];
  // A zone without a charter creates one for the change, so an invalid request is refused before that.
  const checked = withDomain(charterOf(store.view) ?? {}, name, wanted, endpoints());
  if (!checked.ok) return Promise.resolve(checked);
  return charter
    .change((now) => {
      const domains = withDomain(now, name, wanted, endpoints());
      return domains.ok ? ok({ ...now, domains: domains.value }) : domains;
    })
    .then((changed) => {
      if (!changed.ok) return changed;
      const domain = changed.value.domains!.find((one) => one.name === name)!;
      const names = namesOf(deps, domain).map(
        ({ probe: _probe, namespace: _namespace, ...one }) => one,
      );
      return reply(objectOf(domain, { servers: domain.servers, names }));
    });
}

export const domainResource = (deps: DomainDependencies): ExtraResource => ({
  plural: 'delegateddomains',
  singular: 'delegateddomain',
  kind: KIND,
  description:
    'The domains that peers serve as [authoritative name servers](../guides/global-dns.md), named by ' +
    '`metadata.name`. A create adds a domain or changes its servers. The status has the records for the parent ' +
    'domain, and the name servers, names and endpoints with their problems.',
  spec: domainSpec,
  verbs: ['get', 'list', 'create', 'delete'],
  columns: [
    { name: 'Name', type: 'string', cell: (o) => (o['metadata'] as { name: string }).name },
    {
      name: 'Servers',
      type: 'string',
      cell: (o) => (o['spec'] as { servers: string[] }).servers.join(),
    },
  ],
  handler: async ({ verb, name, body }) => {
    if (verb === 'create') return addDomain(deps, body);
    const domains = domainsOf(deps.store.view);
    const show = async (one: DelegatedDomain): Promise<object> =>
      objectOf(one, await observe(deps, one));
    if (verb === 'list') {
      const items = await Promise.all(domains.map(show));
      return reply({ kind: `${KIND}List`, apiVersion, metadata: {}, items });
    }
    const domain = domains.find((one) => one.name === normalDomain(name));
    if (domain === undefined) {
      return refuse('not-found', `no delegated domain is named "${name}": skein dns lists them`);
    }
    if (verb === 'get') return reply(await show(domain));
    const changed = await deps.charter.change((now) =>
      ok({ ...now, domains: (now.domains ?? []).filter((one) => one.name !== domain.name) }),
    );
    return changed.ok ? reply(objectOf(domain, {})) : changed;
  },
});
