// The stream of what happens. An EventSource could not send a token, so it is read by hand.

// The director sends a heartbeat every 2 seconds.
const silence = 6000;
const retry = 1000;

/** The status codes for credentials that are missing, insufficient, or wrong too often. */
const rejections = [401, 403, 429];

/**
 * follow reads the stream forever, and calls the functions of on:
 *
 * - time(milliseconds) with the director's clock.
 * - message(data, first). The first message of a connection has the whole state.
 * - lost() if the director does not respond.
 * - declined(reason) if it responds, but does not serve the stream, as at the limit on open pages.
 * - rejected(reason), which returns a promise of another token. There is no reason if a token is only missing.
 */
export async function follow(on) {
  let token = "";
  for (;;) {
    const paced = new Promise((resolve) => setTimeout(resolve, retry));
    const { status, reason, interrupted } = await read(token, on);

    if (rejections.includes(status)) {
      token = await enterToken(on, status === 401 && !token ? "" : reason);
      continue;
    }
    if (status >= 400 && status < 500) on.declined(reason);
    // A director also closes the stream when its token is revoked, so the next response decides what an interruption means.
    else if (!interrupted) on.lost();
    await paced;
  }
}

/** read follows one connection. It returns the status and the reason of an error response, or whether a working stream was closed. */
async function read(token, on) {
  const connection = new AbortController();
  let watchdog;
  const alive = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => connection.abort(), silence);
  };

  let first = true;
  try {
    alive();
    const response = await fetch("page/live", {
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      cache: "no-store", credentials: "same-origin", signal: connection.signal,
    });
    if (!response.ok) return { status: response.status, reason: await reasonOf(response) };

    for await (const event of events(response.body, alive)) {
      if (/^:\d+$/.test(event)) on.time(Number(event.slice(1)));
      if (!event.startsWith("data: ")) continue;
      on.message(JSON.parse(event.slice(6)), first);
      first = false;
    }
  } catch {
    // The director is away, or is being upgraded.
  } finally {
    clearTimeout(watchdog);
  }

  const interrupted = !first && !connection.signal.aborted;
  connection.abort();
  return { interrupted };
}

/** enterToken returns a token that fits in a header. With another one, fetch would fail as it does without a network. */
async function enterToken(on, reason) {
  for (;;) {
    const token = await on.rejected(reason);
    if (/^[ -~]{1,1024}$/.test(token)) return token;
    reason = "the token is empty or too long, or has characters that no token has";
  }
}

async function reasonOf(response) {
  const problem = await response.json().catch(() => ({}));
  return problem?.detail ?? `HTTP status ${response.status}`;
}

/** events returns the text of each server-sent event. */
async function* events(body, alive) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let text = ""; ;) {
    const { done, value } = await reader.read();
    if (done) return;
    alive();
    text += value;
    const whole = text.split("\n\n");
    text = whole.pop();
    yield* whole;
  }
}
