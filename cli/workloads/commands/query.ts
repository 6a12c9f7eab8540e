// `skein query`: evaluates a PromQL query over the metrics of all peers.

import { json } from 'node:stream/consumers';
import type { Command, Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { seriesRows, type FoundSeries, type Span } from '../metrics/found-series.ts';
import { unitOfQuery } from '../metrics/query-unit.ts';
import { formatTable } from '../../output/table.ts';
import { withQuery } from '../../client/api/collection.ts';
import { optionalSecondsFlag } from '../../shell/argument-checks.ts';

const API = '/prometheus/api/v1';
/** The number of values in a sparkline, and so its width. */
const STEPS = 40;
const FORMATS = ['json', 'wide'];

interface Said {
  readonly data?: {
    readonly resultType: 'vector' | 'matrix' | 'scalar' | 'string';
    readonly result: readonly FoundSeries[] | readonly [number, string];
  };
  readonly error?: string;
  /** Present in an error response, which is a Status. */
  readonly message?: string;
  readonly warnings?: readonly string[];
  readonly infos?: readonly string[];
}

/** The time range of --since, in equal steps that end now. */
function spanOf({ args }: Invocation): Span | undefined {
  const seconds = optionalSecondsFlag(args, 'since');
  if (seconds === undefined) return undefined;
  const step = Math.max(1, Math.round(seconds / (STEPS - 1)));
  const end = Math.floor(Date.now() / 1_000);
  return { start: end - step * (STEPS - 1), step, steps: STEPS };
}

async function ask({ session }: Invocation, text: string, span: Span | undefined): Promise<Said> {
  const { client } = await session();
  const path =
    span === undefined
      ? withQuery(`${API}/query`, { query: text })
      : withQuery(`${API}/query_range`, {
          query: text,
          start: span.start,
          end: span.start + span.step * (span.steps - 1),
          step: span.step,
        });
  const response = await client.answer({ path });
  const body = (await json(response)) as Said;
  if (body.data === undefined) {
    throw refused(body.error ?? body.message ?? `The peer answered ${response.statusCode}.`);
  }
  return body;
}

const isSeries = (
  result: readonly FoundSeries[] | readonly [number, string],
): result is readonly FoundSeries[] => typeof result[0] !== 'number';

export const queryCommand: Command = {
  name: 'query',
  summary: 'Query the metrics of all peers and pods with PromQL',
  usage: 'QUESTION',
  flags: {
    since: { value: 'TIME', help: 'run a range query over this period: 30m, 2h, 7d' },
    output: { short: 'o', value: 'FORMAT', help: 'json, or wide: all labels' },
    'no-headers': { help: 'omit the header line' },
  },
  asksPeer: true,
  examples: [
    "skein query 'sum by (namespace) (container_memory_working_set_bytes)'",
    'skein query \'rate(node_cpu_seconds_total{mode="user"}[5m])\' --since 2h',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const [text = '', ...more] = args.positionals;
    if (text === '' || more.length > 0) {
      throw wrongUsage("Specify one query, in quotes: skein query 'up == 0'.");
    }
    const format = args.text('output');
    if (format !== undefined && !FORMATS.includes(format)) {
      throw wrongUsage(`--output ${JSON.stringify(format)} is not json or wide.`);
    }
    const span = spanOf(invocation);
    const { data, warnings = [], infos = [] } = await ask(invocation, text, span);
    for (const note of [...warnings, ...infos]) terminal.err(`${note}\n`);
    const { result } = data!;
    if (format === 'json') terminal.out(`${JSON.stringify(data, null, 2)}\n`);
    else if (!isSeries(result)) terminal.out(`${result[1]}\n`);
    else if (result.length === 0) terminal.err('No matching series.\n');
    else {
      const rows = seriesRows(result, format === 'wide', span, unitOfQuery(text));
      terminal.out(formatTable(args.isSet('no-headers') === true ? rows.slice(1) : rows));
    }
  },
};
