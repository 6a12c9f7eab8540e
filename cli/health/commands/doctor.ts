// `skein doctor`: finds problems of machines, links and workloads, each with its reason and what to do.

import type { Command } from '../../shell/command.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { probeText, requestProbe } from '../doctor-probe.ts';
import { outputFormat, formatResult } from '../../output/object-output.ts';
import { diagnosisText, isHealthy, requestDiagnosis } from '../diagnosis.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

export const doctorCommand: Command = {
  name: 'doctor',
  summary: 'Diagnose the cluster, and suggest a remedy for each problem',
  usage: '[--probe [--node NAME]]',
  flags: {
    probe: { help: 'first run a real pod on up to ten nodes, and check its network' },
    node: { value: 'NAME', help: 'with --probe: probe only this node, and examine nothing else' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: ['skein doctor', 'skein doctor --probe', 'skein doctor -o json'],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    expectNoArguments(args, '`skein doctor` takes no arguments: it checks all peers.');
    const isProbing = args.isSet('probe') === true;
    const node = args.text('node');
    if (node !== undefined && !isProbing) throw wrongUsage('--node needs --probe.');
    const { client } = await session();
    const isValue = format === 'json' || format === 'yaml';
    const probe = isProbing ? await requestProbe(client, node, terminal.interrupted) : undefined;
    if (probe !== undefined) {
      terminal.out(formatResult(probe, format, probeText));
      if (!probe.status.passed) return EXIT.refused;
      if (node !== undefined || isValue) return EXIT.done;
    }
    const diagnosis = await requestDiagnosis(client);
    terminal.out(formatResult(diagnosis, format, diagnosisText));
    return isHealthy(diagnosis) ? EXIT.done : EXIT.refused;
  },
};
