// A button that sends one API request. It is hidden from users who may not send it, and asks before a deletion.

import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { RemedyRequest } from '../../../actors/objects/health/finding.ts';
import { permissionFor, type Permission } from '../requests.ts';
import { ask } from './ask.ts';
import { may } from './cluster.ts';
import { refreshPolls } from './live.ts';
import { Words } from './parts.tsx';

const DONE_MS = 4_000;

/** False until the API has confirmed the permission. */
export function usePermission(permission: Partial<Permission> | undefined): boolean {
  const [granted, setGranted] = useState<string | undefined>(undefined);
  const key = JSON.stringify(permission ?? null);
  useEffect(() => {
    if (permission === undefined) return;
    may(permission).then(
      (isAllowed) => isAllowed && setGranted(key),
      () => undefined,
    );
  }, [key]);
  return granted === key;
}

export async function sendRequest(request: RemedyRequest): Promise<void> {
  const { method, path, body, contentType } = request;
  await ask(path, { method, body, ...(contentType !== undefined && { type: contentType }) });
}

export interface Sender {
  readonly state: 'idle' | 'sending' | 'done';
  readonly failure: string;
  /** Resolves with whether the request succeeded. */
  readonly send: (request: RemedyRequest) => Promise<boolean>;
}

export function useSender(): Sender {
  const [state, setState] = useState<Sender['state']>('idle');
  const [failure, setFailure] = useState('');
  useEffect(() => {
    const timer = state === 'done' ? setTimeout(() => setState('idle'), DONE_MS) : undefined;
    return () => clearTimeout(timer);
  }, [state]);
  const send = async (request: RemedyRequest): Promise<boolean> => {
    setState('sending');
    setFailure('');
    try {
      await sendRequest(request);
      setState('done');
      refreshPolls();
      return true;
    } catch (error) {
      setState('idle');
      setFailure(`${request.label} failed: ${(error as Error).message}`);
      return false;
    }
  };
  return { state, failure, send };
}

export const Failure = ({ text }: { text: string }): VNode | null =>
  text === '' ? null : (
    <p class="danger" role="alert">
      <Words text={text} />
    </p>
  );

interface DialogProps {
  readonly title: string;
  /** The text of the button that confirms. */
  readonly label: string;
  readonly isDisabled?: boolean;
  readonly onConfirm: (form: FormData) => void;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A modal form, which is open for as long as it is rendered. */
export function Dialog(props: DialogProps): VNode {
  const { title, label, isDisabled = false, onConfirm, onClose, children } = props;
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  const confirm = (event: Event): void => {
    event.preventDefault();
    onConfirm(new FormData(event.target as HTMLFormElement));
  };
  return (
    <dialog ref={dialog} class="form" aria-label={title} onClose={onClose}>
      <form onSubmit={confirm}>
        <h2>{title}</h2>
        {children}
        <div class="buttons">
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button type="submit" class="strong" disabled={isDisabled}>
            {label}
          </button>
        </div>
      </form>
    </dialog>
  );
}

interface ButtonProps {
  readonly request: RemedyRequest;
  /** What the request does, for the confirmation of a deletion. */
  readonly effect?: string;
  readonly isStrong?: boolean;
}

export function RequestButton({ request, effect = '', isStrong }: ButtonProps): VNode | null {
  const permission = permissionFor(request);
  const isAllowed = usePermission(permission);
  const { state, failure, send } = useSender();
  const [isAsking, setAsking] = useState(false);
  if (!isAllowed) return null;
  const { label, method, path } = request;
  const press = (event: MouseEvent): void => {
    // The second click of a double click would start a second Job, or undo a toggle.
    if (state === 'sending' || event.detail > 1) return;
    if (method === 'DELETE') setAsking(true);
    else void send(request);
  };
  const confirm = (): void => {
    setAsking(false);
    void send(request);
  };
  return (
    <div class="request">
      <button
        type="button"
        class={isStrong ? 'strong' : ''}
        title={`${method} ${path}`}
        onClick={press}
      >
        {label}
      </button>
      <span class="soft" role="status">
        {{ idle: '', sending: 'Sending…', done: 'Done' }[state]}
      </span>
      <Failure text={failure} />
      {isAsking && (
        <Dialog
          title={`${label}?`}
          label={label}
          onConfirm={confirm}
          onClose={() => setAsking(false)}
        >
          <p>
            <Words text={effect} />
          </p>
          <p class="soft">
            This deletes <code>{path.split('?')[0]}</code>.
          </p>
        </Dialog>
      )}
    </div>
  );
}
