// Builds the answers of Skein's own API resources.

import { failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import type { ExtraReply } from '../api/extra-resources.ts';

export const apiVersion = 'skein.dev/v1';

export const reply = (body: unknown): Promise<Result<ExtraReply>> => Promise.resolve(ok({ body }));

export const refuse = (
  code: 'forbidden' | 'invalid' | 'not-found' | 'overloaded',
  sentence: string,
): Promise<Result<never>> => Promise.resolve(failed(new SkeinError(code, sentence)));

/** Converts Unix milliseconds to ISO text for users and programs. Undefined stays undefined. */
export const timeText = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : new Date(ms).toISOString();
