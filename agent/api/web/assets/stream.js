// The stream of what happens. An EventSource could not send a token, so it is read by hand.

// The director sends a heartbeat every 2 seconds.
const silence = 6000;
const retry = 1000;

/**
 * follow reads the stream for ever. on has what is called: open() for each new connection, message(data), lost() when one
 * breaks, and refused(reason), which returns a promise of another token.
 */
export async function follow(on) {
  let token = "";
  for (;;) {
    const connection = new AbortController();
    let watchdog;
    const alive = () => {
      clearTimeout(watchdog);
      watchdog = setTimeout(() => connection.abort(), silence);
    };
    try {
      alive();
      const answer = await fetch("page/live", {
        headers: token ? { Authorization: `Bearer ${token}` } : {},
        cache: "no-store", credentials: "same-origin", signal: connection.signal,
      });
      if (answer.ok) {
        on.open();
        for await (const data of events(answer.body, alive)) on.message(data);
      } else if ([401, 403, 429].includes(answer.status)) {
        clearTimeout(watchdog);
        token = await on.refused(await reason(answer), token !== "");
        continue;
      }
    } catch {
      // The director is away, or is being upgraded.
    }
    clearTimeout(watchdog);
    on.lost();
    await new Promise((resolve) => setTimeout(resolve, retry));
  }
}

async function reason(answer) {
  try {
    return (await answer.json()).detail ?? answer.statusText;
  } catch {
    return answer.statusText;
  }
}

/** events returns the data of each server-sent event. */
async function* events(body, alive) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let text = ""; ;) {
    const { done, value } = await reader.read();
    if (done) return;
    alive();
    text += value;
    const whole = text.split("\n\n");
    text = whole.pop();
    for (const event of whole) if (event.startsWith("data: ")) yield JSON.parse(event.slice(6));
  }
}
