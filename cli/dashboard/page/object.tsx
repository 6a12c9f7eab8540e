// The page of one object, with its YAML. The editor is loaded when the page is first opened.

import { lazy } from './application/lazy.ts';

export const ObjectPage = lazy(async () => (await import('./application/yaml-page.tsx')).YamlPage);
