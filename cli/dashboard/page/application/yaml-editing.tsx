// Editing an object's YAML in two steps: edit, then review the diff that a dry run has accepted, and save.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { findConflict } from '../../application/merge-lines.ts';
import { saveYaml, type Draft, type ObjectApi } from '../../application/save-yaml.ts';
import { editableText } from '../../yaml-text.ts';
import { askText, Refused } from '../ask.ts';
import { Words } from '../parts.tsx';
import { token } from '../session.ts';
import { Editor } from './editor.tsx';

/** Unsaved edits by API path, which survive a visit to another page. They stay in memory, as they may hold Secrets. */
const drafts = new Map<string, Draft>();

addEventListener('beforeunload', (event) => {
  if (drafts.size > 0) event.preventDefault();
});

export const hasDraft = (path: string): boolean => drafts.has(path);

export const readYaml = (path: string): Promise<string> =>
  askText(path, { accept: 'application/yaml' });

/** Sends the text as it was typed, so that the API's parser decides what it means. */
async function writeYaml(path: string, body: string, isDryRun: boolean): Promise<void> {
  const query = `fieldManager=skein-dashboard&fieldValidation=Strict${isDryRun ? '&dryRun=All' : ''}`;
  const headers = {
    accept: 'application/json',
    'content-type': 'application/yaml',
    'skein-zones': 'spread',
    ...(token.value !== '' && { authorization: `Bearer ${token.value}` }),
  };
  const response = await fetch(`${path}?${query}`, { method: 'PUT', headers, body });
  if (response.ok) return;
  const { message } = (await response.json().catch(() => ({}))) as { readonly message?: string };
  throw new Refused(response.status, message ?? `${response.status} ${response.statusText}`);
}

interface Notice {
  readonly message: string;
  readonly isError: boolean;
  readonly line?: number | undefined;
}

function mergeNotice({ text }: Draft): Notice {
  const line = findConflict(text);
  const next =
    line === undefined
      ? 'Your edits were applied to the new version: review them again.'
      : `Both versions are shown from line ${line}. Keep one, and delete the three markers.`;
  return { message: `The object was changed meanwhile. ${next}`, isError: false, line };
}

/** A button changes its meaning when it is clicked, so a double click must not save or discard. */
const once =
  (act: () => void) =>
  ({ detail }: MouseEvent): void => {
    if (detail < 2) act();
  };

interface Props {
  readonly path: string;
  /** The object's YAML when editing began. */
  readonly stored: string;
  readonly onDone: (isSaved: boolean) => void;
}

export function YamlEditing({ path, stored, onDone }: Props): VNode {
  const [draft, setDraft] = useState<Draft>(
    () => drafts.get(path) ?? { base: editableText(stored), text: editableText(stored) },
  );
  const [isReviewing, setReviewing] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [notice, setNotice] = useState<Notice | undefined>(undefined);
  const isChanged = draft.text !== draft.base;
  if (isChanged) drafts.set(path, draft);
  else drafts.delete(path);

  const finish = (isSaved: boolean): void => {
    setDraft({ base: '', text: '' });
    drafts.delete(path);
    onDone(isSaved);
  };
  const api: ObjectApi = {
    read: () => readYaml(path),
    write: (yaml, isDryRun) => writeYaml(path, yaml, isDryRun),
  };
  const submit = async (): Promise<void> => {
    setBusy(true);
    const outcome = await saveYaml(api, draft, !isReviewing);
    setBusy(false);
    if (outcome.type === 'accepted' && isReviewing) return finish(true);
    setReviewing(outcome.type === 'accepted');
    if (outcome.type === 'merged') setDraft(outcome.draft);
    if (outcome.type === 'refused') setNotice({ ...outcome, isError: true });
    else setNotice(outcome.type === 'merged' ? mergeNotice(outcome.draft) : undefined);
  };
  return (
    <>
      <div class="app-toolbar">
        <p class="soft">
          {isReviewing
            ? 'The cluster accepts these changes.'
            : 'Nothing is saved before you review it.'}
        </p>
        <button
          type="button"
          disabled={isBusy}
          onClick={once(() => (isReviewing ? setReviewing(false) : finish(false)))}
        >
          {isReviewing ? 'Back' : isChanged ? 'Discard' : 'Cancel'}
        </button>
        <button
          type="button"
          class="strong"
          disabled={isBusy || !isChanged}
          onClick={once(() => void submit())}
        >
          {isReviewing ? 'Save' : 'Review changes'}
        </button>
        {notice !== undefined && (
          <p class={`app-notice ${notice.isError ? 'app-error' : ''}`} role="alert">
            <Words text={notice.message} />
          </p>
        )}
      </div>
      {isReviewing && <Editor label="Changes" text={draft.text} original={draft.base} />}
      {/* The editor stays during the review, with its undo history. It takes no input that a merge would overwrite. */}
      <div hidden={isReviewing} inert={isBusy}>
        <Editor
          label="Edit YAML"
          text={draft.text}
          reveal={notice}
          onChange={(text) => setDraft(({ base }) => ({ base, text }))}
        />
      </div>
    </>
  );
}
