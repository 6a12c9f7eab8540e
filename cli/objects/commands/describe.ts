// `skein describe KIND NAME`: the details of objects, with their events.

import { type Client, withApi } from '../../client/client.ts';
import { namespaceFlag, selectorFlag, type Command } from '../../shell/command.ts';
import { describeObject } from '../describe/describe-object.ts';
import { refused } from '../../shell/failure.ts';
import { targetsOf } from '../../client/resources.ts';
import { collectionOf } from '../../client/any-kind.ts';

/** A cluster-scoped object has nothing in the spread namespaces of other zones. */
const withoutSpread = (client: Client): Client =>
  client.peer().zones === 'spread'
    ? withApi({ ...client, json: (request) => client.json({ ...request, isOfOwnZone: true }) })
    : client;

/** The most objects that are described at once, since each needs several requests. */
const OBJECTS_LIMIT = 500;

export const describeCommand: Command = {
  name: 'describe',
  summary: 'Show the details of an object, with its events',
  usage: 'KIND [NAME…] | KIND/NAME…',
  flags: {
    ...namespaceFlag,
    'all-namespaces': { short: 'A', help: 'objects of all namespaces' },
    ...selectorFlag,
  },
  asksPeer: true,
  examples: ['skein describe pod hello-1', 'skein describe node/peer-2'],
  run: async ({ args, terminal, session }) => {
    const { client, resources, namespace } = await session();
    const ownZone = withoutSpread(client);
    const known = await resources();
    const labelSelector = args.text('selector');
    const within = args.isSet('all-namespaces') === true ? '' : namespace;
    let described = 0;
    for (const { resource, name } of targetsOf(known, args.positionals)) {
      const { get, list } = collectionOf(client, resource, within);
      const objects = name === '' ? await list({ query: { labelSelector } }) : [await get(name)];
      for (const object of objects) {
        if (described === OBJECTS_LIMIT) {
          throw refused(`More than ${OBJECTS_LIMIT} objects match: select fewer with -l SELECTOR.`);
        }
        if (described++ > 0) terminal.out('\n\n');
        terminal.out(
          await describeObject(resource.namespaced ? client : ownZone, resource, object),
        );
      }
    }
    if (described === 0) terminal.err('No resources found\n');
  },
};
