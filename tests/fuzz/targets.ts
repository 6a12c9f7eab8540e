// The parsers that this project wrote, as fuzz targets. Each may refuse its input, but only in its documented way.

import { decodeProtobuf } from '../../actors/api/protobuf/decode.ts';
import { encodeObject } from '../../actors/api/protobuf/frames.ts';
import { StatusError } from '../../actors/api/status.ts';
import { compileExpression } from '../../actors/cel/expression.ts';
import { parseCronSchedule } from '../../actors/kinds/batch/cron-schedule.ts';
import { createCronTimes } from '../../actors/kinds/batch/cron-times.ts';
import { parseJsonPath } from '../../actors/kinds/custom/json-path.ts';
import { readDescriptions, readExported } from '../../actors/node/metrics/scrape/scrape-text.ts';
import { createSeriesHead, openTable } from '../../actors/node/metrics/store/series-head.ts';
import {
  printQuestion,
  readQuestion,
  readReply,
} from '../../actors/node/routing/dns/dns-message.ts';
import {
  createSpdyDecoder,
  encodeData,
  encodeSynStream,
} from '../../actors/objects/spdy/spdy-frames.ts';
import { createHeaderReader, createHeaderWriter } from '../../actors/objects/spdy/spdy-headers.ts';
import { QueryError } from '../../actors/promql/query-error.ts';
import { parseQuery } from '../../actors/promql/syntax/parser.ts';
import { fillTemplate } from '../../cli/output/json-path/evaluation.ts';
import { parseTemplate, TemplateError } from '../../cli/output/json-path/template.ts';
import { readYaml, SkeinError } from '../../runtime/index.ts';
import { deploymentManifest } from '../actors/kinds/plain-manifests.ts';
import { withoutPauses } from '../actors/node/metrics/store-fixture.ts';

export interface FuzzTarget {
  readonly run: (input: Buffer) => void;
  /** Valid inputs to start from, followed by each input with which the fuzzer found a fault. */
  readonly inputs: () => readonly (string | Uint8Array)[];
}

const refusingWith =
  (refusal: abstract new (...args: never[]) => Error, run: (input: Buffer) => unknown) =>
  (input: Buffer): void => {
    try {
      run(input);
    } catch (error) {
      if (!(error instanceof refusal)) throw error;
    }
  };

const OBJECT = deploymentManifest();
const NOW_MS = Date.UTC(2026, 2, 29);

export const FUZZ_TARGETS: Readonly<Record<string, FuzzTarget>> = {
  yaml: {
    run: (input) => void readYaml(input),
    inputs: () => [
      'a: &x [1, {b: "c\\n"}]\nd: |\n  e\n<<: {f: *x}\n---\n- !!str 0o17\n- yes',
      JSON.stringify(OBJECT),
    ],
  },
  protobuf: {
    run: refusingWith(StatusError, decodeProtobuf),
    inputs: () => [encodeObject(OBJECT)],
  },
  promql: {
    run: refusingWith(QueryError, (input) =>
      parseQuery(input.toString(), { startMs: 0, endMs: 60_000, stepMs: 15_000 }),
    ),
    inputs: () => [
      'sum by (a) (rate(b{c=~"d.*"}[5m:1m] offset 1h)) / on (a) group_left (e) -f @ 1 > bool 0x1f',
      'label_replace(topk(3, up), "a", "$1", "b", `(.*)`)',
    ],
  },
  cel: {
    run: (input) => {
      const compiled = compileExpression(input.toString(), { variables: {} });
      if (compiled.ok) void compiled.expression.worstCost;
    },
    inputs: () => [
      "[1, 2].all(x, x > 0 && 'a\\u00e9'.matches('^a') ? has({'b': 1}.b) : duration('1h') < duration('2h'))",
      "'%s'.format([b'a']).split(',').map(x, x.size() + 1).sum() == int(2.5e0) || optional.of(1u).hasValue()",
    ],
  },
  spdy: {
    run: refusingWith(SkeinError, (input) => {
      const readHeaders = createHeaderReader();
      for (const frame of createSpdyDecoder().push(input))
        if ('block' in frame) readHeaders(frame.block);
    }),
    inputs: () => {
      const block = createHeaderWriter()(new Map([['streamtype', 'stdin']]));
      return [
        Buffer.concat([encodeSynStream(1, block, false), encodeData(1, Buffer.from('a'), true)]),
      ];
    },
  },
  dns: {
    run: (input) => {
      readQuestion(input, true);
      readReply(input);
    },
    inputs: () => [printQuestion('web.default.svc.cluster.local', 'A')],
  },
  metrics: {
    run: (input) => {
      const head = createSeriesHead();
      const table = openTable(head, 'web', [], false);
      // The second reading takes the fast path for known series.
      for (const text of [input.toString(), input.toString()]) {
        withoutPauses(readExported(text, table, (series) => head.texts[series]!, 100));
      }
      readDescriptions(input.toString());
    },
    inputs: () => [
      '# HELP a b\\n\n# TYPE a counter\na{b="c\\"",d="e"} 1.5e3 17 # {f="g"} 1\n{"h.i"} +Inf\n# EOF\n',
    ],
  },
  jsonpath: {
    run: refusingWith(TemplateError, (input) => {
      parseJsonPath(input.toString())?.(OBJECT);
      fillTemplate(parseTemplate(input.toString()), OBJECT);
    }),
    inputs: () => [
      '.spec.template.spec.containers[?(@.name=="c")].ports[0].name',
      "{range ..containers[*]}{.env[0:1]['name','value']}{\"\\n\"}{end}",
      `{${'.'.repeat(60)}name}`,
    ],
  },
  cron: {
    run: (input) => {
      const schedule = parseCronSchedule(input.toString());
      if (typeof schedule === 'string') return;
      const times = createCronTimes(schedule, 'Europe/Berlin');
      times.next(NOW_MS, NOW_MS);
      times.last(NOW_MS - 86_400_000, NOW_MS);
    },
    inputs: () => ['*/5 1-3,7 ? jan-mar sun', '@every 1h30m', '@daily', ', 1 3,7 ? 3'],
  },
};
