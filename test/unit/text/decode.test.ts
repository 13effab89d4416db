import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { decodeLeniently, decodeText, detectEncoding } from '../../../src/text/decode.ts';

const readFixture = (name: string) => readFileSync(new URL(`../../fixtures/files/${name}`, import.meta.url));
const toBytes = (text: string) => Buffer.from(text, 'latin1');
const decodeDocument = (bytes: Uint8Array) => decodeText(bytes, { encoding: detectEncoding(bytes) });
const header = 'Number,Short description\nINC1,';

test.for<[string, Uint8Array, string]>([
  ['UTF-16 from PowerShell', readFixture('utf16-runbook.yaml'), 'name: kubernetes-restart-deployment'],
  ['a runbook in Windows-1252', readFixture('cp1252-runbook.yaml'), 'Redémarrer un déploiement'],
  ['a Russian export', readFixture('tickets-cp1251.csv'), 'Ошибка базы данных'],
  ['a Japanese export', readFixture('tickets-shift-jis.csv'), 'データベース接続エラー'],
  ['a Polish export', toBytes(`${header}B\xb3\xb9d po\xb3\xb9czenia z baz\xb9`), 'Błąd połączenia z bazą'],
  ['a declared charset', toBytes('<meta charset="iso-8859-2"><p>\xa3\xb1ka'), 'Łąka'],
])('reads %s', ([, bytes, text]) => {
  expect(decodeDocument(bytes)).toContain(text);
});

test.for<[string, Uint8Array, string]>([
  ['a stray byte', Buffer.concat([Buffer.from('Сбой\n'), toBytes('\xff\n')]), 'Сбой\n\ufffd\n'],
  ['a few binary bytes', toBytes(`${'connection refused\n'.repeat(500)}\xff\xfe\xfd\n`), 'refused\n\ufffd'],
])('reads UTF-8 with %s only if damage is allowed', ([, bytes, text]) => {
  expect(decodeLeniently(bytes)).toContain(text);
  expect(() => decodeText(bytes)).toThrow('Save it as UTF-8');
});

const italian = 'Il disco è già pieno, il nodo è fermo e la coda è troppo lunga';
test.for(['Café', 'Hélène', 'José Muñoz', 'Città è giù', italian, 'Größe', '25 °C', '5 µs'])(
  'reads %s from a Western Excel',
  (text) => {
    expect(decodeDocument(toBytes(header + text))).toBe(header + text);
  },
);

test.for<[string, Uint8Array]>([
  ['one Russian word, which is too little to go by', toBytes(`${header}\xd1\xe1\xee\xe9`)],
  ['a few Czech letters', toBytes(`${header}Chyba p\xf8ipojen\xed`)],
  ['a few Turkish letters', toBytes(`${header}Ba\xf0lant\xfd yok`)],
  ['Mac Roman', toBytes(`${header}Le r\x8eseau est tomb\x8e`)],
  ['binary data', Buffer.alloc(100)],
])('refuses %s, and says how to save the file', ([, bytes]) => {
  expect(() => decodeDocument(bytes)).toThrow('Save it as UTF-8');
});

test('guesses no code page by default, because a runbook or a setting would get the wrong letters unseen', () => {
  expect(() => decodeText(toBytes('region: Gda\xf1sk'))).toThrow('Save it as UTF-8');
  expect(decodeText(toBytes('title: Gr\xf6\xdfe \x96 caf\xe9'))).toBe('title: Größe – café');
});
