import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { BrowserContextOptions, Locator, Page } from 'playwright-core';

/**
 * The window is just wide enough that diffs and tables do not wrap, and high enough that nothing scrolls.
 */
export const cameraOptions = {
  viewport: { width: 1280, height: 2800 },
  deviceScaleFactor: 1.5,
  // The console's content security policy would block the style that a screenshot adds.
  bypassCSP: true,
} satisfies BrowserContextOptions;

/** Takes cropped screenshots. Each `name` is that of a PNG file, without its extension. */
export interface Camera {
  /** Captures the smallest rectangle that contains all of `parts`, with a margin. */
  capture(name: string, ...parts: Locator[]): Promise<void>;
  /** Captures the open dialog without the page behind it. */
  captureDialog(name: string): Promise<void>;
}

const margin = 6;
/** A palette makes a file about a third of its size. */
const palette = 'split[a][b];[a]palettegen=max_colors=96:reserve_transparent=0[p];[b][p]paletteuse=dither=none';
/** Hides the page behind a dialog, which would show in the margin. */
const style = '[role=dialog] { background: white !important }';

/** Creates a camera that saves its screenshots of `page` in `folder`. */
export function createCamera(page: Page, folder: string): Camera {
  async function capture(name: string, ...parts: Locator[]): Promise<void> {
    for (const part of parts) await part.waitFor();
    await page.waitForFunction(`!document.querySelector('[role=status][aria-label^=Loading]')`);
    await page.evaluate('document.fonts.ready.then(() => document.activeElement.blur())');
    await page.mouse.move(0, 0);
    const boxes = (await Promise.all(parts.map((part) => part.boundingBox()))).filter((box) => box !== null);
    const x = Math.min(...boxes.map((box) => box.x)) - margin;
    const y = Math.min(...boxes.map((box) => box.y)) - margin;
    const width = Math.max(...boxes.map((box) => box.x + box.width)) + margin - x;
    const height = Math.max(...boxes.map((box) => box.y + box.height)) + margin - y;
    if (y + height > cameraOptions.viewport.height) throw new Error(`${name} is cut off. Make the window higher.`);
    const input = await page.screenshot({ clip: { x, y, width, height }, animations: 'disabled', style });
    const path = join(folder, `${name}.png`);
    execFileSync('ffmpeg', ['-y', '-loglevel', 'error', '-i', '-', '-vf', palette, path], { input });
    console.log(`wrote ${path}`);
  }

  // The element with the role also covers the rest of the window.
  const dialog = page.getByRole('dialog').locator('[class*=awsui_container_]').first();
  return { capture, captureDialog: (name) => capture(name, dialog) };
}
