import { useEffect, useState } from "preact/hooks";
import { problemOf, writes, type Problem } from "../api/client";

/**
 * useAsync calls load once the inputs have not changed for delay milliseconds. It keeps the
 * previous result until the next one arrives, so that nothing flickers.
 */
export function useAsync<T>(load: () => Promise<T>, inputs: unknown[], delay = 0) {
  const [result, setResult] = useState<{ value?: T; problem?: Problem }>({});
  useEffect(() => {
    let current = true;
    const timer = setTimeout(async () => {
      const next = await load().then(
        (value) => ({ value }),
        (error) => ({ problem: problemOf(error) }),
      );
      if (current) setResult(next);
    }, delay);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, inputs);
  return result;
}

/** useFetched is for objects that the stream does not have. It reloads them after the user's changes. */
export function useFetched<T>(load: () => Promise<T>, inputs: unknown[] = []) {
  return useAsync(load, [...inputs, writes.value]);
}
