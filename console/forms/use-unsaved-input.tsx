import { useEffect, useEffectEvent, useRef } from 'react';
import { useNotifications } from '../app/notifications.tsx';
import { TextBlock } from '../components/untrusted-text.tsx';

const question = 'Discard your unsaved changes?';

/**
 * Asks before a link, the browser's history or a reload discards input. If the form disappears for another reason,
 * because its record has changed, a notification shows the input.
 *
 * @param unsaved - The input as text, or undefined if nothing would be lost.
 */
export function useUnsavedInput(unsaved: string | undefined) {
  const { notify } = useNotifications();
  const isReleased = useRef(false);
  const isAtRisk = () => unsaved !== undefined && !isReleased.current;
  /** Returns whether the form may close. */
  function confirmDiscard(): boolean {
    if (isAtRisk() && !window.confirm(question)) return false;
    isReleased.current = true;
    return true;
  }
  const onUnload = useEffectEvent((event: Event) => {
    if (isAtRisk()) event.preventDefault();
  });
  const onNavigate = useEffectEvent((event: NavigateEvent) => {
    const { sameDocument, url } = event.destination;
    const isLeaving = sameDocument && new URL(url).pathname !== location.pathname;
    if (isLeaving && event.cancelable && !confirmDiscard()) event.preventDefault();
  });
  const onUnmount = useEffectEvent(() => {
    if (!isAtRisk() || !unsaved) return;
    const content = <TextBlock text={unsaved} label="Your input" />;
    notify({ type: 'warning', header: 'What you were editing is gone, so this input was not saved', content });
  });
  useEffect(() => {
    addEventListener('beforeunload', onUnload);
    // An older browser lacks the Navigation API. It then shows the notification.
    window.navigation?.addEventListener('navigate', onNavigate);
    return () => {
      removeEventListener('beforeunload', onUnload);
      window.navigation?.removeEventListener('navigate', onNavigate);
      onUnmount();
    };
  }, []);
  return {
    confirmDiscard,
    /** Turns the questions off while the input is being saved, because a successful save can leave the page. */
    setReleased(value: boolean): void {
      isReleased.current = value;
    },
  };
}
