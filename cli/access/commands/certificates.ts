// `skein certificate list`, `skein certificate revoke`: lists and revokes client certificates.

import { eachOf, type Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { credentialListing, listFlags, printList } from '../list-flags.ts';
import { revoke } from '../revocation.ts';

export const certificateListCommand: Command = {
  name: 'certificate list',
  summary: "Show client certificates: those of administrators' kubeconfigs and of signed requests",
  usage: '',
  flags: listFlags,
  asksPeer: true,
  run: (invocation) => printList(invocation, credentialListing('clientCertificates', 'ID')),
};

export const certificateRevokeCommand: Command = {
  name: 'certificate revoke',
  summary: 'Revoke client certificates in all zones; a machine replaces its own at once',
  usage: 'ID...',
  flags: {},
  asksPeer: true,
  examples: ['skein certificate list', 'skein certificate revoke 3f9a0c1d5e7b2468'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    if (args.positionals.length === 0)
      throw wrongUsage('Specify an id: `skein certificate list` shows them.');
    const { client } = await invocation.session();
    await eachOf(invocation, args.positionals, async (id) => {
      await revoke({ client, terminal }, 'clientCertificates', id);
      terminal.out(`certificate ${id} revoked\n`);
    });
  },
};
