// The page of one workload. Its code is in application/, and is loaded when the page is first opened.

import { lazy } from './application/lazy.ts';

export const WorkloadPage = lazy(async () => (await import('./application/page.tsx')).Application);
