// Compares the table of kubectl with the real program.

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { subcommands } from '../../../src/core/policy/command-guard/kubectl.ts';
import { parseOptionList } from '../../../src/core/policy/command-guard/patterns.ts';
import { ensureClient } from '../../../tools/clients/install.ts';

const kubectl = join(ensureClient('kubectl'), 'kubectl');
/** kubectl accepts this option, and no longer lists it. */
const deprecated = 'cpu-percent';

test.each(Object.entries(subcommands).filter(([, { options, others }]) => options || others))(
  'kubectl %s has the listed options, and they take a value where the table says so',
  (words, { options = '', others = '' }) => {
    const args = [...words.split(' '), ...(words === 'top' ? ['pod'] : []), '--help'];
    const help = execFileSync(kubectl, args, { encoding: 'utf8' });
    const real = [...help.matchAll(/^ {4}(?:(-\w), )?(--[\w-]+)=(true:|false:)?/gm)].map(
      ([, letter, name, isSwitch]) => ({
        spellings: [name, ...(letter ? [letter] : [])],
        isSwitch: isSwitch !== undefined,
      }),
    );
    const listed = parseOptionList(`${options} ${others}`)
      .filter(({ name }) => name !== deprecated)
      .map(({ spellings, value }) => ({ spellings, isSwitch: value === 'none' }));
    expect(real).toEqual(expect.arrayContaining(listed));
  },
);
