// Uses the console's pickers of times.
import type { Page } from 'playwright-core';

/** Picks weekly times in the open dialog. Days are named as in `Sat`. */
export async function pickWeekly(page: Page, days: readonly string[], from: string, to: string): Promise<void> {
  for (const day of days) await page.getByRole('checkbox', { name: day }).check();
  await page.getByLabel('Weekly start').fill(from);
  await page.getByLabel('Weekly end').fill(to);
}

/** Picks a time zone in the open dialog. */
export async function pickTimeZone(page: Page, name: string): Promise<void> {
  await page.getByRole('button', { name: 'Time zone' }).click();
  await page.getByRole('combobox', { name: 'Find a time zone' }).fill(name);
  await page.getByRole('option', { name, exact: true }).click();
}
