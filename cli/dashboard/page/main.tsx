// The entry point of the dashboard page.

import { render } from 'preact';
import { App } from './app.tsx';
import { redeemLink } from './session.ts';

await redeemLink().catch(() => undefined);
render(<App />, document.querySelector('#page')!);
