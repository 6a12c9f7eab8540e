// `skein why`: explains why an object is pending and what would help on each node, in which zones a spread Deployment
// runs, what the loss of a zone would stop, and whether network policies let one pod connect to another.

import type { Command } from '../shell/command.ts';
import { namespaceFlag } from '../shell/command.ts';
import { agoText } from '../shell/durations.ts';
import { wrongUsage } from '../shell/failure.ts';
import { formatValue, outputFormat } from '../output/object-output.ts';
import { formatTable } from '../output/table.ts';
import { targetsOf } from '../client/resources.ts';
import { EVACUATIONS, replicasText, priceText } from './evacuate.ts';
import type { Evacuation } from './evacuate.ts';
import { zoneLossText } from './why-zone.ts';

const NAME = 'why';

/** An object of kind Explanation in skein.dev/v1. */
interface Explanation {
  readonly status: {
    readonly summary: string;
    readonly nodes: readonly {
      readonly node: string;
      readonly reason?: string;
      readonly remedy?: string;
    }[];
    /** Present for a Deployment that is spread over zones. */
    readonly zones?: readonly {
      readonly zone: string;
      readonly copies: number;
      readonly ready: number;
      readonly isLost?: boolean;
      readonly price?: number;
      readonly ifLost: Readonly<Record<string, number>>;
    }[];
    readonly events: readonly {
      readonly time: string;
      readonly reason?: string;
      readonly message?: string;
      readonly count: number;
    }[];
  };
}

function explanationText({ status }: Explanation, nowMs: number): string {
  const { summary, nodes, events, zones = [] } = status;
  const ofNodes = nodes.map(({ node, reason = 'the pod fits', remedy = '' }) => [
    node,
    reason,
    remedy,
  ]);
  const ofEvents = events.map(({ time, reason = '', message = '', count }) => [
    `${agoText(time, nowMs)} ago${count > 1 ? ` (x${count})` : ''}`,
    reason,
    message,
  ]);
  const ofZones = zones.map(({ zone, copies, ready, price, ifLost }) => [
    zone,
    String(copies),
    String(ready),
    price === undefined ? '-' : priceText(price),
    replicasText(ifLost, '+') || '-',
  ]);
  const lost = zones.flatMap(({ zone, isLost }) =>
    isLost === true
      ? `Zone ${zone} is unreachable or has no quorum, so its pods are not counted.\n`
      : [],
  );
  const zoneHeader = ['ZONE', 'COPIES', 'READY', 'PRICE OF ONE', 'IF IT IS LOST'];
  const tables = [
    ...(ofZones.length === 0 ? [] : [formatTable([zoneHeader, ...ofZones]) + lost.join('')]),
    ...(ofNodes.length === 0 ? [] : [formatTable([['NODE', 'REASON', 'WHAT HELPS'], ...ofNodes])]),
    ...(ofEvents.length === 0 ? [] : [formatTable([['WHEN', 'EVENT', 'MESSAGE'], ...ofEvents])]),
  ];
  return [`${summary}\n`, ...tables].join('\n');
}

export const whyCommand: Command = {
  name: NAME,
  summary:
    'Explain why a pod, a Job or a Deployment is pending, or what the loss of a zone would stop',
  usage: 'pod/NAME|job/NAME|deployment/NAME|zone/NAME',
  flags: {
    ...namespaceFlag,
    from: {
      value: 'POD',
      help: 'check network policies for this client: [NAMESPACE/]POD, an address, or `ingress`',
    },
    port: { value: 'PORT', help: 'with --from, the port of the pod, such as 80 or 53/UDP' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: [
    'skein why pod/web',
    'skein why job/report',
    'skein why deployment/web -o json',
    'skein why zone/paris',
    'skein why pod/web --from shop/cart --port 80',
  ],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'), NAME);
    const { client, resources, namespace } = await session();
    const [target, ...more] = targetsOf(await resources(), args.positionals, NAME);
    if (target === undefined || target.name === '' || more.length > 0) {
      throw wrongUsage('Specify one object, such as pod/web.', NAME);
    }
    const isValue = format === 'json' || format === 'yaml';
    if (target.resource.plural === 'zones') {
      const path = `${EVACUATIONS}/${encodeURIComponent(target.name)}`;
      const loss = await client.json<Evacuation>({ path });
      terminal.out(isValue ? formatValue(loss, format) : zoneLossText(loss));
      return;
    }
    const name = encodeURIComponent(`${target.resource.plural}.${target.name}`);
    const query = new URLSearchParams();
    for (const flag of ['from', 'port'] as const) {
      const value = args.text(flag);
      if (value !== undefined) query.set(flag, value);
    }
    if (query.has('port') && !query.has('from')) {
      throw wrongUsage('--port needs --from, the pod that connects.', NAME);
    }
    const path = `/apis/skein.dev/v1/namespaces/${namespace}/explanations/${name}?${query.toString()}`;
    const explanation = await client.json<Explanation>({ path });
    terminal.out(
      isValue ? formatValue(explanation, format) : explanationText(explanation, Date.now()),
    );
  },
};
