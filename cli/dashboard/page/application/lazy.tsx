// Components whose code and style sheet are loaded on demand, so that the first page stays small.

import type { FunctionComponent, VNode } from 'preact';
import { signal } from '@preact/signals';

let styles: Promise<unknown> | undefined;

const loadStyles = (): Promise<unknown> =>
  new Promise((onload, onerror) => {
    const link = { rel: 'stylesheet', href: 'application.css', onload, onerror };
    document.head.append(Object.assign(document.createElement('link'), link));
  });

export function lazy<Props extends object>(
  load: () => Promise<FunctionComponent<Props>>,
): (props: Props) => VNode {
  const loaded = signal<FunctionComponent<Props> | 'failed' | undefined>(undefined);
  let loading: Promise<unknown> | undefined;
  return (props) => {
    loading ??= Promise.all([load(), (styles ??= loadStyles())]).then(
      ([component]) => (loaded.value = component),
      () => (loaded.value = 'failed'),
    );
    const Loaded = loaded.value;
    if (Loaded === undefined) return <div aria-busy="true" />;
    if (Loaded !== 'failed') return <Loaded {...props} />;
    return (
      <p role="alert">
        This part of the dashboard did not load. The connection may be down, or Skein was upgraded.{' '}
        <button type="button" onClick={() => location.reload()}>
          Reload
        </button>
      </p>
    );
  };
}
