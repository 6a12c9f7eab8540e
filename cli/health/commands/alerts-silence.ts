// `skein alerts silence`, `skein alerts unsilence`: suppress notifications about known alerts for a while.

import { lifetimeFlag, selectorFlag, type Command } from '../../shell/command.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { formatTable } from '../../output/table.ts';
import { scopeOf } from '../alert-scope-flags.ts';
import type { Api } from '../../client/api/api.ts';
import type { Client } from '../../client/client.ts';
import type { SilenceObject } from '../../../actors/index.ts';

const NAME = 'alerts silence';
const EVERY_RULE = 'all';

const silencesIn = ({ api }: Client, namespace: string | undefined): Api['alertSilences'] =>
  namespace === undefined ? api.alertSilences : api.namespaceSilences(namespace);

function row({ metadata, spec, status }: SilenceObject): readonly string[] {
  const about = [spec.name, spec.selector].filter((one) => one !== undefined).join(' ');
  return [metadata.name, spec.rule ?? EVERY_RULE, about, spec.until, status.by, spec.why];
}

export const alertsSilenceCommand: Command = {
  name: NAME,
  summary: 'Silence an alert for a while, or list silences',
  usage: '[RULE [NAME]]',
  flags: {
    ...lifetimeFlag('for', 'how long: 30m, 2h, 7d'),
    namespace: { short: 'n', value: 'NAME', help: 'only alerts of this namespace' },
    why: { value: 'TEXT', help: 'reason for the silence' },
    selector: {
      ...selectorFlag['selector']!,
      help: 'only alerts with these labels: namespace=shop,severity=warning',
    },
  },
  asksPeer: true,
  examples: [
    'skein alerts silence machine-lost peer-3 --for 2h --why "new disk"',
    'skein alerts silence all -l namespace=test --for 7d --why "nobody uses it"',
    'skein alerts silence HighLatency -n shop --for 1h --why "load test"',
    'skein alerts silence',
  ],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    const [rule, name, ...more] = args.positionals;
    if (more.length > 0) throw wrongUsage('Specify one rule and at most one object or machine.');
    if (rule === undefined) {
      const { client } = await session();
      const items = await silencesIn(
        client,
        await scopeOf(invocation, 'list', 'alertsilences'),
      ).list();
      const header = ['ID', 'RULE', 'ABOUT', 'UNTIL', 'BY', 'WHY'];
      terminal.out(
        items.length === 0 ? 'No silences.\n' : formatTable([header, ...items.map(row)]),
      );
      return EXIT.done;
    }
    const [time = '', why] = [args.text('for'), args.text('why')];
    const seconds = parseSeconds(time);
    if (seconds === undefined) throw wrongUsage('Specify a duration: --for 2h.');
    if (why === undefined) throw wrongUsage('Specify a reason: --why TEXT.');
    const selector = args.text('selector');
    const spec = {
      ...(rule !== EVERY_RULE && { rule }),
      ...(name !== undefined && { name }),
      ...(selector !== undefined && { selector }),
      seconds,
      why,
    };
    const { client } = await session();
    const namespace = await scopeOf(invocation, 'create', 'alertsilences');
    const { metadata, spec: set } = await silencesIn(client, namespace).create({ spec });
    const where = namespace === undefined ? '' : `, in namespace ${namespace}`;
    terminal.out(`silence ${metadata.name} is active until ${set.until}${where}\n`);
    return EXIT.done;
  },
};

export const alertsUnsilenceCommand: Command = {
  name: 'alerts unsilence',
  summary: 'Remove silences before they expire',
  usage: 'ID...',
  flags: {
    namespace: { short: 'n', value: 'NAME', help: 'not needed: the id names the namespace' },
  },
  asksPeer: true,
  examples: ['skein alerts silence', 'skein alerts unsilence 4f1c22ab'],
  run: async ({ args, terminal, session }) => {
    if (args.positionals.length === 0) {
      throw wrongUsage('Specify the id of a silence: `skein alerts silence` lists them.');
    }
    const { client } = await session();
    for (const id of args.positionals) {
      // The id of a namespace's silence is NAMESPACE.HASH.
      const namespace = /^([^.]+)\./.exec(id)?.[1];
      await silencesIn(client, namespace).delete(id);
      terminal.out(`silence ${id} ended\n`);
    }
    return EXIT.done;
  },
};
