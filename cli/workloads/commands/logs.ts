// `skein logs`: prints the logs of one pod, or searches the logs of all peers.

import { namespaceFlag, selectorFlag, type Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { isSearch, type LogOptions } from '../logs/requested-logs.ts';
import { printLogs } from '../logs/print-logs.ts';
import { searchFlags, searchOptionsOf } from '../logs/search-flags.ts';

export const logsCommand: Command = {
  name: 'logs',
  summary: 'Print or search the logs of containers',
  usage: '[NAME | HOST | KIND/NAME]',
  flags: {
    follow: { short: 'f', help: 'follow the log' },
    tail: { value: 'N', help: 'only the last N lines' },
    since: {
      value: 'TIME',
      help: 'only lines newer than TIME: 30s, 5m, 2h. KIND/NAME then includes deleted pods',
    },
    all: { short: 'A', aliases: ['all-namespaces'], help: 'search the logs of all namespaces' },
    ...searchFlags,
    node: { value: 'NAME', help: 'only logs of this node' },
    container: { short: 'c', value: 'NAME', help: 'which container, when there are several' },
    'all-containers': { help: 'all containers, one after another' },
    previous: { short: 'p', help: 'of the container before its last restart' },
    timestamps: { help: 'with the time of each line' },
    output: { short: 'o', value: 'FORMAT', help: 'json: an object for each line that is found' },
    ...selectorFlag,
    ...namespaceFlag,
  },
  asksPeer: true,
  outputPolicy: 'end',
  examples: [
    'skein logs web-0 -f',
    'skein logs deploy/hello --since 2h',
    'skein logs --all --since 1h --grep timeout',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const [target, extra] = args.positionals;
    const options: LogOptions = {
      target,
      selector: args.text('selector'),
      isOfAllNamespaces: args.isSet('all') === true,
      node: args.text('node'),
      container: args.text('container'),
      isOfAllContainers: args.isSet('all-containers') === true,
      follow: args.isSet('follow'),
      previous: args.isSet('previous'),
      timestamps: args.isSet('timestamps'),
      tailLines: args.text('tail') === '-1' ? undefined : args.count('tail'),
      since: args.text('since'),
      ...searchOptionsOf(args),
      output: args.text('output'),
    };
    const isNamed = (target === undefined) !== (options.selector === undefined);
    if (extra !== undefined || !(isNamed || isSearch(options))) {
      throw wrongUsage('Specify one pod, one KIND/NAME, or a selector with -l.');
    }
    await printLogs(await invocation.session(), terminal, options);
  },
};
