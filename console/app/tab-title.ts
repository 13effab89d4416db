import { useEffect, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { useApprovalRequests } from '../api/queries.ts';
import { usePollIntervalMs } from './event-stream-provider.tsx';
import { findPage } from './pages.ts';
import { usePreference } from './preferences.ts';
import { canApprove, useCurrentUser } from './session.ts';

const alertTitle = 'New pending plan';
const flashIntervalMs = 1000;
const tone = { frequency: 800, gain: 0.1, seconds: 0.2 };

/** Shows the page and the pending approvals in the tab title, which flashes while a new request is unseen. */
export function useTabTitle(): void {
  const page = findPage(useLocation()[0]);
  const requests = useApprovalRequests(usePollIntervalMs()).data;
  const isAlerting = useApprovalAlert(requests);
  const count = requests?.length ? `(${requests.length}) ` : '';
  const title = count + (page ? `${page.name} · Mendgate` : 'Mendgate');
  useEffect(() => {
    const flash = () => {
      document.title = document.title === title ? alertTitle : title;
    };
    document.title = isAlerting ? alertTitle : title;
    const timer = isAlerting ? setInterval(flash, flashIntervalMs) : undefined;
    return () => {
      clearInterval(timer);
      document.title = 'Mendgate';
    };
  }, [title, isAlerting]);
}

/** Returns true from a new request until the user returns or it is decided. Plays one tone in that period. */
function useApprovalAlert(requests: readonly { id: string }[] | undefined): boolean {
  const [isEnabled] = usePreference('approval-alerts');
  const isApprover = canApprove(useCurrentUser());
  const previous = useRef(requests);
  const [unseen, setUnseen] = useState<readonly string[]>([]);
  useEffect(() => {
    const known = new Set((previous.current ?? requests)?.map(({ id }) => id));
    const pending = requests?.map(({ id }) => id) ?? [];
    previous.current = requests;
    setUnseen((ids) => pending.filter((id) => ids.includes(id) || !known.has(id)));
  }, [requests]);
  const hasUnseen = unseen.length > 0;
  useEffect(() => {
    if (!hasUnseen) return;
    const listeners = new AbortController();
    for (const event of ['focus', 'pointerdown', 'keydown'])
      addEventListener(event, () => setUnseen([]), { signal: listeners.signal });
    return () => listeners.abort();
  }, [hasUnseen]);
  const isAlerting = hasUnseen && isEnabled && isApprover;
  useEffect(() => {
    if (isAlerting) playTone();
  }, [isAlerting]);
  return isAlerting;
}

function playTone(): void {
  // Browsers block audio until the user has interacted with the page.
  if (!navigator.userActivation?.hasBeenActive || typeof AudioContext === 'undefined') return;
  const audio = new AudioContext();
  const oscillator = new OscillatorNode(audio, { frequency: tone.frequency });
  oscillator.connect(new GainNode(audio, { gain: tone.gain })).connect(audio.destination);
  oscillator.onended = () => void audio.close();
  oscillator.start();
  oscillator.stop(audio.currentTime + tone.seconds);
}
