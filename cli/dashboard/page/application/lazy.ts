// Loads a component of this folder on demand, together with the folder's style sheet.

import type { ComponentType } from 'preact';
import { onDemand } from '../on-demand.tsx';

let styles: Promise<unknown> | undefined;

const loadStyles = (): Promise<unknown> =>
  new Promise((onload, onerror) => {
    const link = { rel: 'stylesheet', href: 'application.css', onload, onerror };
    document.head.append(Object.assign(document.createElement('link'), link));
  });

export const lazy = <Props extends object>(
  load: () => Promise<ComponentType<Props>>,
): ComponentType<Props> =>
  onDemand(async () => (await Promise.all([load(), (styles ??= loadStyles())]))[0]);
