// Reads the kubelet pages of any node: directly for this node, and over a mesh stream for the others.

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import type { Mesh } from '../../../../mesh/index.ts';
import { asSkeinError, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import { parseKubeletPath } from '../../../objects/metrics/kubelet-api.ts';
import type { KubeletPage, ReadKubeletPage } from '../../../objects/metrics/kubelet-api.ts';
import type { PrintKubeletPage } from './kubelet-pages.ts';

/** The header is a path, and the response is one JSON value. */
const PROTOCOL = '/skein/kubelet-pages/1';
const RESPONSE_TIMEOUT_MS = 30_000;
const RESPONSE_LIMIT_BYTES = 32 * 1024 * 1024;

const responseSchema = z.union([
  z.object({ contentType: z.string().regex(/^[ -~]{1,100}$/), text: z.string() }),
  z.object({ error: z.string() }),
]);

export interface MeshKubeletOptions {
  readonly node: string;
  /** Undefined on a witness and in safe mode. */
  readonly print: PrintKubeletPage | undefined;
  readonly mesh: Pick<Mesh, 'memberNamed' | 'openStream' | 'handleStream'>;
  readonly clock: Clock;
}

async function readResponse(stream: Duplex): Promise<KubeletPage> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > RESPONSE_LIMIT_BYTES)
      throw new Error(`the page has over ${RESPONSE_LIMIT_BYTES} bytes`);
    chunks.push(chunk);
  }
  if (length === 0) throw new Error('its peer sent no response');
  const response = responseSchema.parse(JSON.parse(Buffer.concat(chunks).toString()));
  if ('error' in response) throw new Error(response.error);
  return response;
}

/** Also answers other peers, until `close`. The asking peer has authorized the request. */
export function openKubeletPages({ node, print, mesh, clock }: MeshKubeletOptions): {
  readonly read: ReadKubeletPage;
  readonly close: () => void;
} {
  const readHere = async (asked: unknown): Promise<KubeletPage> => {
    const path = parseKubeletPath(asked);
    if (print === undefined) throw new Error('its peer is in safe mode, or is a witness');
    if (path === undefined) throw new Error('its peer does not know this path');
    return print(path);
  };
  const limit = (stream: Duplex): void => {
    const timer = clock.setTimer(RESPONSE_TIMEOUT_MS, () =>
      stream.destroy(new Error(`no response within ${RESPONSE_TIMEOUT_MS / 1_000} s`)),
    );
    stream.on('error', () => undefined).once('close', () => timer.cancel());
  };
  const readThere = async (name: string, path: string): Promise<KubeletPage> => {
    const member = mesh.memberNamed(name);
    if (member === undefined || member.status === 'dead' || member.status === 'left') {
      throw new Error(`it is ${member?.status ?? 'not a member'}`);
    }
    if (member.facts.load === undefined) throw new Error('it is still starting');
    const stream = await mesh.openStream(member.peer, PROTOCOL, path);
    if (!stream.ok) throw stream.error;
    limit(stream.value);
    return readResponse(stream.value);
  };
  const close = mesh.handleStream(PROTOCOL, (_from, path, stream) => {
    limit(stream.resume());
    void readHere(path)
      .catch((error: unknown) => ({ error: asSkeinError(error).message }))
      .then((response) => stream.end(JSON.stringify(response)));
  });
  const read: ReadKubeletPage = (name, path) =>
    (name === node ? readHere(path) : readThere(name, path)).then(
      ok,
      (error: unknown): Result<never> => {
        const why = `cannot read ${path} of node "${name}": ${asSkeinError(error).message}`;
        return failed(new SkeinError('unavailable', why));
      },
    );
  return { read, close };
}
