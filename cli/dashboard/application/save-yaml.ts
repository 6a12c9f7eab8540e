// Checks or saves an edited object. If somebody else has changed the object, the edits are merged into their version
// and nothing is written, so that the user sees every change that they save.

import { editableText, lineInEditor, manifestOf } from '../yaml-text.ts';
import { findConflict, mergeLines } from './merge-lines.ts';

/** An edit in progress. Both texts are as `editableText` gives them. */
export interface Draft {
  readonly base: string;
  readonly text: string;
}

export interface ObjectApi {
  readonly read: () => Promise<string>;
  /** Throws an error with the HTTP status as its `code`. */
  readonly write: (yaml: string, isDryRun: boolean) => Promise<void>;
}

export type SaveOutcome =
  | { readonly type: 'accepted' }
  /** The draft was moved onto the object's current version. It may have conflict markers. */
  | { readonly type: 'merged'; readonly draft: Draft }
  | { readonly type: 'refused'; readonly message: string; readonly line?: number };

/** Controllers may write an object's status between reading and writing. */
const ATTEMPTS_LIMIT = 5;

export async function saveYaml(
  api: ObjectApi,
  { base, text }: Draft,
  isDryRun: boolean,
): Promise<SaveOutcome> {
  const line = findConflict(text);
  if (line !== undefined) {
    const message = `Line ${line} has a conflict marker. Keep one version, and delete the three markers.`;
    return { type: 'refused', message, line };
  }
  for (let attempt = 1; ; attempt++) {
    try {
      const stored = await api.read();
      const current = editableText(stored);
      if (current !== base) {
        return { type: 'merged', draft: { base: current, text: mergeLines(base, text, current) } };
      }
      await api.write(manifestOf(text, stored), isDryRun);
      return { type: 'accepted' };
    } catch (error) {
      const { code, message: whole } = error as Error & { readonly code?: number };
      const message = whole.replace(/^.*strict decoding error: /, '');
      if (code === 409 && attempt < ATTEMPTS_LIMIT) continue;
      const sent = /\bline (\d+)/.exec(message);
      if (sent === null) return { type: 'refused', message };
      const line = lineInEditor(text, Number(sent[1]));
      return { type: 'refused', message: message.replace(sent[0], `line ${line}`), line };
    }
  }
}
