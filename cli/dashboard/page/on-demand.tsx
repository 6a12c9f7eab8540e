// Loads a page's code when the page is first shown, so that the first page stays small.

import type { ComponentType, VNode } from 'preact';
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { Heading } from './parts.tsx';

export function onDemand<Props extends object>(
  load: () => Promise<ComponentType<Props>>,
): ComponentType<Props> {
  const loaded = signal<ComponentType<Props> | 'failed' | undefined>(undefined);
  return function Loaded(props: Props): VNode {
    const Page = loaded.value;
    useEffect(() => {
      load().then(
        (page) => (loaded.value = page),
        () => (loaded.value = 'failed'),
      );
    }, []);
    if (Page === undefined) return <section aria-busy="true" />;
    if (Page !== 'failed') return <Page {...props} />;
    return (
      <section>
        <Heading>This page could not be loaded</Heading>
        <p class="more">The peer does not respond, or it was upgraded.</p>
        <button type="button" class="more" onClick={() => location.reload()}>
          Reload
        </button>
      </section>
    );
  };
}
