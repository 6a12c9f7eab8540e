// `skein evacuate ZONE`: moves all replicas of a zone to the other zones, after showing the plan.

import type { Command } from '../../shell/command.ts';
import { EXIT } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { pinnedText, planText, volumesText } from '../evacuation-text.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

export const evacuateCommand: Command = {
  name: 'evacuate',
  summary: 'Move all replicas out of a zone; they start elsewhere before they stop',
  usage: 'ZONE',
  flags: {
    plan: { help: 'only show what would move, and what would stay' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: ['skein evacuate paris --plan', 'skein evacuate paris', 'skein zones open paris'],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    const zone = onlyArgument(args, 'Specify one zone.');
    const isPlan = args.isSet('plan') === true;
    const { client } = await session();
    const { evacuations } = client.api;
    const found = isPlan
      ? await evacuations.get(zone)
      : await evacuations.create({ metadata: { name: zone } });
    if (format === 'json' || format === 'yaml') {
      terminal.out(formatValue(found, format));
      return EXIT.done;
    }
    if (isPlan) {
      const next = found.spec.enabled
        ? `${zone} is already being evacuated.`
        : `No replica is stopped before its replacement is ready. To start: skein evacuate ${zone}`;
      terminal.out(`${planText(found)}${next}\n`);
    } else {
      terminal.out(`Evacuating ${zone}: each replica stops when its replacement is ready.\n`);
      terminal.out(volumesText(found) + pinnedText(found));
      const { staying = 0 } = found.status;
      if (staying > 0)
        terminal.out(`Pods that stay: ${staying}. \`skein evacuate ${zone} --plan\` shows why.\n`);
      terminal.err(`To move the replicas back: skein zones open ${zone}\n`);
    }
    return EXIT.done;
  },
};
