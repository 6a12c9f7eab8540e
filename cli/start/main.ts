// Loads the bundled scripts beside this file, once per process: the command and the package's exports share them.

import { openScripts } from './scripts.ts';

export const scripts = openScripts(new URL('.', import.meta.url));
