// `skein zones allow`: gives the administrators of other zones a role in this whole zone, or takes it away.

import type { Client } from '../../client/client.ts';
import { knownZones } from '../../client/zones/zone-choice.ts';
import type { Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';

const GROUP = 'rbac.authorization.k8s.io';
const READER = 'skein:zone-reader';
const ROLES = ['view', READER, 'cluster-admin'];

const read = (group: string, resources: string) => ({
  apiGroups: [group],
  resources: resources.split(' '),
  verbs: ['get', 'list', 'watch'],
});

/** What `view` lacks for a look at the whole zone. It includes no Secrets, tokens or alert receivers. */
const READER_RULES = [
  read('', 'nodes persistentvolumes'),
  read('apiextensions.k8s.io', 'customresourcedefinitions'),
  read('networking.k8s.io', 'ingressclasses'),
  read('storage.k8s.io', 'storageclasses'),
  read(
    'skein.dev',
    'allocations diagnoses images lossforecasts networks operations peers peerstatuses zones',
  ),
  { nonResourceURLs: ['/metrics'], verbs: ['get'] },
];

/** Leaves the zone's administrators with exactly these of the roles that this command manages. */
async function bind(client: Client, zone: string, roles: readonly string[]): Promise<void> {
  for (const role of ROLES) {
    const name = `skein:zone:${zone}:${role.replace('skein:', '')}`;
    if (roles.includes(role)) {
      await client.api.clusterRoleBindings.apply(name, {
        roleRef: { apiGroup: GROUP, kind: 'ClusterRole', name: role },
        subjects: [{ apiGroup: GROUP, kind: 'Group', name: `zone:${zone}:system:masters` }],
      });
    } else await client.api.clusterRoleBindings.deleteIfPresent(name);
  }
}

export const zonesAllowCommand: Command = {
  name: 'zones allow',
  summary: "Let other zones' administrators read this whole zone",
  usage: 'ZONE…',
  flags: {
    admin: { help: 'let them do everything here, as `apply --zone all` needs' },
    revoke: { help: 'take away what this command has allowed' },
  },
  asksPeer: true,
  examples: ['skein zones allow paris', 'skein zones allow paris --revoke'],
  run: async ({ args, terminal, session }) => {
    const isAdmin = args.isSet('admin') === true;
    const isRevoked = args.isSet('revoke') === true;
    if (args.positionals.length === 0) {
      throw wrongUsage('Specify the zones whose administrators get access to this zone.');
    }
    if (isAdmin && isRevoked) throw wrongUsage('Give --admin or --revoke, not both.');
    const { client } = await session();
    const zones = await knownZones(client);
    const others = zones.flatMap(({ metadata, spec }) => (spec?.serverName ? metadata.name : []));
    const stranger = args.positionals.find((zone) => !others.includes(zone));
    // The rights of a zone that was removed can still be revoked.
    if (stranger !== undefined && !isRevoked) {
      throw refused(
        `${JSON.stringify(stranger)} is not another zone (${others.join(', ') || 'there is none'}). ` +
          'Run this command in the zone that gives access, and name the zone that gets it.',
      );
    }
    const [roles, outcome] = isRevoked
      ? [[], 'have only the roles that were bound otherwise, as in spread namespaces']
      : isAdmin
        ? [['cluster-admin'], 'may do everything in this zone']
        : [['view', READER], 'may read this zone, including logs but not Secrets'];
    if (roles.includes(READER))
      await client.api.clusterRoles.apply(READER, { rules: READER_RULES });
    for (const zone of args.positionals) {
      await bind(client, zone, roles);
      terminal.out(`The administrators of zone ${zone} ${outcome}.\n`);
    }
  },
};
