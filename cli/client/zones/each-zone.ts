// `--zone all` for commands about a single zone: runs the command in each zone, and prints a result for each.

import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { isObject, readYaml } from '../../../runtime/index.ts';
import type { Json } from '../client.ts';
import type { ApiObject } from '../watch.ts';
import { formatValue } from '../../output/object-output.ts';
import { EXIT } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { inZone } from './zone-choice.ts';

interface ZoneResult {
  readonly zone: string;
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface EachZone {
  readonly zones: readonly string[];
  readonly isInTurn: boolean;
  /** The value of -o. */
  readonly format: string | undefined;
  /** Never rejects. */
  readonly run: (zone: string, terminal: Terminal) => Promise<number>;
}

/** One List of the zones' documents, or of their items. Other lists in the documents are joined too. */
function mergedDocument(results: readonly ZoneResult[]): Json {
  const lists: Record<string, unknown[]> = { items: [] };
  let type: Json = { apiVersion: 'v1', kind: 'List' };
  for (const { zone, out } of results) {
    const read = readYaml(Buffer.from(out));
    for (const document of (read.ok ? read.value : []).filter(isObject)) {
      const isList = Array.isArray(document['items']);
      if (isList) type = { apiVersion: document['apiVersion'], kind: document['kind'] };
      for (const [name, list] of Object.entries(isList ? document : { items: [document] })) {
        if (!Array.isArray(list)) continue;
        const marked = list
          .filter(isObject)
          .map((one) => (name === 'items' ? inZone(one as ApiObject, zone) : { ...one, zone }));
        lists[name] = [...(lists[name] ?? []), ...marked];
      }
    }
  }
  return { ...type, metadata: {}, ...lists };
}

/** Returns the exit code of the first zone that failed. */
export async function runInEachZone(terminal: Terminal, each: EachZone): Promise<number> {
  const { zones, format, run } = each;
  let given: Promise<Buffer> | undefined;
  // Standard input is read when the first zone asks for it.
  async function* input(): AsyncGenerator<Buffer> {
    yield await (given ??= buffer(terminal.input));
  }
  const runIn = async (zone: string): Promise<ZoneResult> => {
    const texts = { out: '', err: '' };
    const code = await run(zone, {
      ...terminal,
      input: Readable.from(input()),
      out: (text) => void (texts.out += text),
      err: (text) => void (texts.err += text),
    });
    return { zone, code, ...texts };
  };
  const isData = format === 'json' || format === 'yaml';
  const started = each.isInTurn ? undefined : zones.map(runIn);
  const results: ZoneResult[] = [];
  for (const [at, zone] of zones.entries()) {
    const result = await (started?.[at] ?? runIn(zone));
    const gap = results.some(({ out }) => out !== '') ? '\n' : '';
    const heading = format === 'name' ? '' : `${gap}Zone ${zone}:\n`;
    if (!isData && result.out !== '') terminal.out(heading + result.out);
    terminal.err(result.err.replaceAll(/^(?:skein: )?(?=\S)(?!Zone )/gm, `Zone ${zone}: `));
    results.push(result);
  }
  if (isData) terminal.out(formatValue(mergedDocument(results), format));
  return results.find(({ code }) => code !== EXIT.done)?.code ?? EXIT.done;
}
