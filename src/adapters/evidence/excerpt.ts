import { shortenAround } from '../../text/excerpt.ts';

const maxLength = 200;

/** Shortens a server's message. It never cuts a word, because a part of an echoed credential would not be masked. */
export const toExcerpt = (text: string): string => shortenAround(text.replace(/\S{190,}/g, '…'), maxLength);
