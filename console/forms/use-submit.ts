import { type UseMutationOptions, useMutation } from '@tanstack/react-query';
import { useRef } from 'react';

/**
 * Like `useMutation`, for a request that changes something. It is sent once, however often its button is pressed before
 * the response arrives. `isPending` cannot ensure that, because it changes only with a later render.
 */
export function useSubmit<Result, Input = void>(options: UseMutationOptions<Result, Error, Input>) {
  const { mutateAsync, ...mutation } = useMutation(options);
  const isSending = useRef(false);
  function mutate(input: Input): void {
    if (isSending.current) return;
    isSending.current = true;
    ignoreRepeatedClicks();
    const release = () => {
      isSending.current = false;
    };
    mutateAsync(input).then(release, release);
  }
  return { ...mutation, mutate };
}

const clickEvents = ['mousedown', 'click'] as const;

function ignoreClick(event: MouseEvent): void {
  if (event.detail > 1) {
    event.preventDefault();
    event.stopPropagation();
  } else for (const type of clickEvents) removeEventListener(type, ignoreClick, true);
}

/** Ignores the rest of a double click, which would otherwise hit whatever the first click has put in its place. */
export function ignoreRepeatedClicks(): void {
  for (const type of clickEvents) addEventListener(type, ignoreClick, true);
}
