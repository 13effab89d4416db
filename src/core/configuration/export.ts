import { copyAsJson } from '../../contracts/common/json.ts';
import { type Configuration, listEntrySecrets, sectionNames } from '../../contracts/configuration/document.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { readSnapshot } from './plan.ts';
import type { Target } from './section.ts';

/** Returns the document that declares what an installation has. Each secret gets a variable that is named after its key. */
export async function exportConfiguration(target: Target): Promise<Partial<Configuration>> {
  const snapshot = await readSnapshot(target);
  const document: Record<string, Record<string, object>> = {};
  const variables = new Set<string>();
  for (const section of sectionNames)
    for (const name of [...snapshot[section].keys()].toSorted()) {
      const stored = snapshot[section].get(name);
      if (!stored || isJsonEqual(stored.entry, stored.initial)) continue;
      const entry = copyAsJson(stored.exported ?? stored.entry);
      for (const { key } of listEntrySecrets({ section, name }, entry))
        entry[key] = nameVariable([section, name, key.replace(/Env$/, '')], variables);
      document[section] = { ...document[section], [name]: entry };
    }
  return document;
}

/** Returns a name such as `WEBHOOKS_ALERTS_SECRET`, and adds it to `used`. The entries `a-b` and `a_b` get different ones. */
function nameVariable(words: readonly string[], used: Set<string>): string {
  const base = words
    .join('_')
    .replaceAll(/-|(?=[A-Z])/g, '_')
    .toUpperCase();
  let variable = base;
  for (let number = 2; used.has(variable); number++) variable = `${base}_${number}`;
  used.add(variable);
  return variable;
}
