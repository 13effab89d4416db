import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';

// Prefer the headless shell, which uses about a third less CPU.
const chromiumPaths = [
  process.env.CHROMIUM,
  '/usr/bin/chromium-headless-shell',
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
];

/** Launches the locally installed Chromium. Throws if none is found. */
export function launchBrowser(): Promise<Browser> {
  const executablePath = chromiumPaths.find((path) => path !== undefined && existsSync(path));
  if (executablePath === undefined)
    throw new Error(
      'Chromium not found. Run `apt-get install -y chromium-headless-shell` or set CHROMIUM to its path.',
    );
  // The sandbox needs privileges that containers lack. These tests load only local pages.
  return chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-dev-shm-usage'] });
}
