// Keyboard shortcuts: a key activates or focuses the element that names it in `aria-keyshortcuts`, and `?` lists them
// all.

import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

/** Users of speech input can turn single-key shortcuts off. */
const OFF = 'skein-no-keys';

const holders = (): HTMLElement[] => [
  ...document.querySelectorAll<HTMLElement>('[aria-keyshortcuts]'),
];
const keyOf = (element: HTMLElement): string => element.getAttribute('aria-keyshortcuts') ?? '';
const nameOf = (element: HTMLElement): string =>
  element.getAttribute('aria-label') ?? element.textContent ?? '';

const isTyping = (target: EventTarget | null): boolean =>
  target instanceof HTMLElement && target.matches('input, select, textarea');

export function Keys(): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [known, setKnown] = useState<readonly (readonly [string, string])[]>([]);
  const [isOff, setOff] = useState(localStorage.getItem(OFF) !== null);
  const list = (): void => {
    setKnown(holders().map((element) => [keyOf(element), nameOf(element)]));
    dialog.current?.showModal();
  };
  useEffect(() => {
    const press = (event: KeyboardEvent): void => {
      const isPlain = !event.ctrlKey && !event.metaKey && !event.altKey;
      if (event.key === 'Escape' && isTyping(event.target)) (event.target as HTMLElement).blur();
      if (
        isOff ||
        !isPlain ||
        isTyping(event.target) ||
        document.querySelector('dialog[open]') !== null
      )
        return;
      if (event.key === '?') return list();
      const meant = holders().find((element) => keyOf(element) === event.key);
      if (meant === undefined) return;
      event.preventDefault();
      if (isTyping(meant)) meant.focus();
      else meant.click();
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, [isOff]);
  const turn = (next: boolean): void => {
    if (next) localStorage.setItem(OFF, '');
    else localStorage.removeItem(OFF);
    setOff(next);
  };
  return (
    <>
      <footer>
        <button type="button" class="quiet" onClick={list}>
          Keys
        </button>
      </footer>
      <dialog ref={dialog} aria-labelledby="keys">
        <h2 id="keys">Keyboard shortcuts</h2>
        <dl>
          {known.map(([key, name]) => (
            <div key={key}>
              <dt>
                <kbd>{key}</kbd>
              </dt>
              <dd>{name}</dd>
            </div>
          ))}
        </dl>
        <label>
          <input
            type="checkbox"
            checked={!isOff}
            onChange={({ currentTarget }) => turn(!currentTarget.checked)}
          />
          Enable single-key shortcuts
        </label>
        <form method="dialog">
          <button type="submit">Close</button>
        </form>
      </dialog>
    </>
  );
}
