// `skein compose logs` and `config`: show the project in this folder.

import { selectionFlags, inDeployedProject } from '../service-flags.ts';
import { unfoldJobs } from '../read/jobs.ts';
import { writtenProjectOf } from '../project-flags.ts';
import { objectName, PROJECT_LABEL, SERVICE_LABEL } from '../translate/names.ts';
import { formatValue } from '../../output/object-output.ts';
import { visible } from '../../output/table.ts';
import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { printFound } from '../../workloads/logs/print-logs.ts';
import type { LogOptions } from '../../workloads/logs/requested-logs.ts';
import { followLogs } from '../../workloads/logs/follow-logs.ts';
import { codedWarningLine } from '../../shell/warnings.ts';
import { searchFlags, searchOptionsOf } from '../../workloads/logs/search-flags.ts';
import { isSearch } from '../../workloads/logs/requested-logs.ts';

export const composeLogsCommand: Command = {
  name: 'compose logs',
  summary: 'Print or search the logs of all replicas of the services',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    file: {
      value: 'FILE',
      repeatable: true,
      help: 'a Compose file; `-f FILE` works before `logs`',
    },
    follow: { short: 'f', help: 'follow the log' },
    tail: { value: 'N', help: 'only the last N lines in total, or of each pod with -f' },
    since: { value: 'TIME', help: 'only lines newer than TIME: 30s, 5m, 2h' },
    ...searchFlags,
    timestamps: { short: 't', help: 'with the time of each line' },
  },
  asksPeer: true,
  outputPolicy: 'end',
  examples: [
    'skein compose logs -f',
    'skein compose logs --tail 100 web',
    'skein compose logs --grep /checkout',
  ],
  run: inDeployedProject(async (invocation) => {
    const { args, terminal, project, keys } = invocation;
    const since = args.text('since');
    const isWholeLog = ['all', '-1'].includes(args.text('tail') ?? 'all');
    const options: LogOptions = {
      selector: `${PROJECT_LABEL}=${objectName(project.model.name)},${SERVICE_LABEL} in (${keys.map(objectName).join()})`,
      timestamps: args.isSet('timestamps'),
      tailLines: isWholeLog ? undefined : args.count('tail'),
      since: since === 'all' ? undefined : since,
      ...searchOptionsOf(args),
    };
    const session = await invocation.session();
    if (args.isSet('follow') === true) return followLogs(session, terminal, options);
    // The search merges the lines of all pods by time, and names the pod of each.
    const found = await printFound(session, terminal, options);
    if (found === 0 && isSearch(options)) terminal.err('No matching lines.\n');
  }),
};

export const composeConfigCommand: Command = {
  name: 'compose config',
  summary: 'Print the project after merging and interpolation',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    format: { value: 'FORMAT', help: 'yaml (default) or json' },
    services: { help: 'only the names of the services' },
    quiet: { short: 'q', help: 'only check the files' },
  },
  asksPeer: false,
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const format = args.text('format') ?? 'yaml';
    if (format !== 'yaml' && format !== 'json')
      throw wrongUsage(`--format ${format} is not yaml or json.`);
    const { model: folded, warnings } = writtenProjectOf(invocation);
    const model = unfoldJobs(folded);
    for (const warning of warnings) terminal.err(codedWarningLine(visible(warning)));
    if (args.isSet('quiet') === true) return;
    const names = Object.keys(model.services).map((key) => `${key}\n`);
    terminal.out(args.isSet('services') === true ? names.join('') : formatValue(model, format));
  },
};
