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

/** useTick returns a number that grows every interval milliseconds. As an input, it repeats a load. */
export function useTick(interval: number) {
  const [tick, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((n) => n + 1), interval);
    return () => clearInterval(timer);
  }, [interval]);
  return tick;
}
