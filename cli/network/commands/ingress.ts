// `skein ingress`: shows and changes the zone's ingress settings, which have the keys of ingress-nginx's ConfigMap.

import { outputFormat, formatResult } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { IngressSetting } from '../../../actors/index.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';

function settingsText({ spec, status }: IngressSetting): string {
  const rows = Object.entries(spec.config).map(([key, value]) => {
    const why = status.withoutEffect[key];
    return [key, value.replace(/\s+/g, ' '), why === undefined ? '' : `no effect: ${why}`];
  });
  return rows.length === 0
    ? 'All ingress settings have their defaults.\n'
    : formatTable([['SETTING', 'VALUE', 'NOTE'], ...rows]);
}

function parseAssignment(text: string): readonly [string, string] {
  const [key = '', value] = text.split(/=(.*)/s);
  if (value === undefined) throw wrongUsage(`"${text}" does not have the form KEY=VALUE.`);
  return [key, value];
}

export const ingressCommand: Command = {
  name: 'ingress',
  summary: 'Show or change the settings of the ingress proxies',
  usage: '[set KEY=VALUE... | unset KEY... | import NAMESPACE/CONFIGMAP]',
  flags: { output: { short: 'o', value: 'FORMAT', help: 'json or yaml' } },
  asksPeer: true,
  examples: [
    'skein ingress',
    'skein ingress set use-forwarded-headers=true proxy-real-ip-cidr=192.0.2.0/24',
    'skein ingress unset use-forwarded-headers',
    'skein ingress import ingress-nginx/ingress-nginx-controller',
  ],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    const [verb, ...words] = args.positionals;
    const [, namespace = '', name = ''] = /^([a-z\d-]+)\/([a-z\d.-]+)$/.exec(words.join(' ')) ?? [];
    const isChange = (verb === 'set' || verb === 'unset') && words.length > 0;
    if (verb !== undefined && !isChange && (verb !== 'import' || name === '')) {
      throw wrongUsage('Use set KEY=VALUE, unset KEY, or import NAMESPACE/CONFIGMAP.');
    }
    const changes = words.map((word) =>
      verb === 'set' ? parseAssignment(word) : ([word, null] as const),
    );
    const { api } = (await session()).client;
    const source = verb === 'import' ? await api.configMaps(namespace).get(name) : undefined;
    const config = source === undefined ? Object.fromEntries(changes) : (source.data ?? {});
    const settings =
      verb === undefined
        ? await api.ingressSettings.get(ZONE_SETTINGS)
        : await api.ingressSettings.create({ spec: { config } });
    terminal.out(formatResult(settings, format, settingsText));
  },
};
