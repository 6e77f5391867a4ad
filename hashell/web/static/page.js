// The open page: puts new pieces in place, asks before anything is done, and says when it is not current any more.
"use strict";

(() => {
  const find = (id) => document.getElementById(id);
  const dialog = find("question");
  const results = find("results");
  const title = document.title;
  const AGAIN_MS = 1000;
  const SILENT_MS = 15000;
  let stream = null;
  let timer = 0;
  let asked = null; // The draft that the last question was about.
  let then = null; // The page that is opened if the answer to the last question succeeds.
  let questions = 0; // Only the answer to the last one is shown.

  // ---- Pieces. Elements that stay are kept, and with them focus, selection, scrolling and open details.

  const keyOf = (node) =>
    node.id || node.dataset?.key || node.value || node.cells?.[0]?.textContent || node.getAttribute?.("href") || "";

  const isSame = (one, other) =>
    one.nodeName === other.nodeName && (one.nodeType !== Node.ELEMENT_NODE || keyOf(one) === keyOf(other));

  function take(old, fresh) {
    if (old.nodeType !== Node.ELEMENT_NODE) {
      if (old.data !== fresh.data) old.data = fresh.data;
      return;
    }
    for (const { name, value } of fresh.attributes) {
      if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    }
    for (const { name } of [...old.attributes]) {
      if (!fresh.hasAttribute(name) && name !== "open") old.removeAttribute(name);
    }
    takeInside(old, fresh);
  }

  function takeInside(old, fresh) {
    let at = old.firstChild;
    for (const next of [...fresh.childNodes]) {
      let same = at;
      while (same && !isSame(same, next)) same = same.nextSibling;
      if (!same) {
        old.insertBefore(next, at);
        continue;
      }
      while (at !== same) at = removed(at);
      take(same, next);
      at = same.nextSibling;
    }
    while (at) at = removed(at);
  }

  function removed(node) {
    const next = node.nextSibling;
    node.remove();
    return next;
  }

  function parsed(html) {
    const template = document.createElement("template");
    template.innerHTML = html;
    return template.content;
  }

  function put({ id, html }) {
    const piece = find(`piece-${id}`);
    if (!piece && id === "error") showGone(html);
    if (!piece) return;
    const hadFocus = piece.contains(document.activeElement);
    takeInside(piece, parsed(html));
    if (hadFocus && !piece.contains(document.activeElement)) find("main").focus({ preventScroll: true });
    name();
  }

  // If its subject comes back, the page gets all pieces again.
  function showGone(html) {
    for (const piece of document.querySelectorAll(".piece")) piece.replaceChildren();
    document.querySelector(".piece").append(parsed(`<p class="lead">It no longer exists.</p>${html}`));
  }

  // The first words of the tab say what is wrong.
  function name() {
    const wrong = document.querySelector("[data-title]")?.dataset.title;
    document.title = wrong ? `${wrong} · ${title}` : title;
  }

  // ---- The stream of changes. A hidden page has none, because a browser opens only a few for each server.

  function follow() {
    stop();
    if (document.hidden || !find("live")) return; // Who is signed out has nothing to follow.
    const page = encodeURIComponent(find("main").dataset.follows ?? location.pathname + location.search);
    stream = new EventSource(`/live?page=${page}`);
    stream.onopen = heard;
    stream.onerror = lost;
    stream.addEventListener("beat", () => (heard(), (timer = setTimeout(lost, SILENT_MS))));
    stream.addEventListener("piece", (event) => (heard(), put(JSON.parse(event.data))));
    stream.addEventListener("told", (event) => (heard(), say(event.data)));
  }

  function stop() {
    clearTimeout(timer);
    stream?.close();
    stream = null;
  }

  function heard() {
    clearTimeout(timer);
    if (document.documentElement.classList.contains("live")) return;
    document.documentElement.classList.add("live");
    if (find("live").textContent) say("The page is current again."); // It is empty until the first answer.
    find("live").textContent = "live";
  }

  function lost() {
    stop();
    timer = setTimeout(follow, AGAIN_MS);
    const leaveIfSignedOut = ({ status }) => status === 401 && location.reload();
    fetch("/sign-in", { redirect: "manual" }).then(leaveIfSignedOut, () => {});
    if (!document.documentElement.classList.contains("live") && find("live").textContent) return;
    document.documentElement.classList.remove("live");
    find("live").textContent = `NOT CURRENT since ${new Date().toLocaleTimeString()}`;
    say(find("live").textContent);
  }

  function say(text) {
    find("told").textContent = text;
  }

  // ---- Questions and results.

  async function post(address, fields, doubt = "") {
    try {
      const answer = await fetch(address, { method: "POST", body: new URLSearchParams(fields) });
      return parsed(await answer.text());
    } catch {
      return parsed(`<p class="error">${doubt}The server of this page does not answer. Is hashell web running?</p>`);
    }
  }

  async function ask(address, fields) {
    dialog.textContent = "Asking the cluster what would happen …";
    dialog.showModal();
    const own = ++questions;
    const answer = await post(address, fields);
    if (own === questions) show(answer);
  }

  function show(question) {
    dialog.replaceChildren(question);
    (dialog.querySelector("[autofocus], input:not([type=hidden])") ?? dialog).focus({ preventScroll: true });
  }

  async function run(address, fields) {
    dialog.close();
    const [made, following] = [asked, then];
    const place = document.createElement("div");
    place.className = "running";
    place.textContent = `Running: ${dialog.querySelector(".command").textContent} …`;
    for (const earlier of results.querySelectorAll(":scope > :not(.running)")) earlier.remove();
    results.prepend(place);
    place.scrollIntoView({ block: "nearest" });
    const before = questions;
    const answer = await post(address, fields, "The outcome is unknown: see History before you try again. ");
    const isQuestion = answer.getElementById("question-title");
    if (isQuestion && before === questions) {
      place.remove();
      dialog.showModal();
      return show(answer);
    }
    place.replaceChildren(isQuestion ? answer.querySelector("[role=alert]") : answer); // The user has gone on.
    place.className = "";
    if (place.querySelector(".good") && made === sessionStorage.getItem(draft)) (keep(""), keepStamps({}));
    say(place.textContent);
    const good = place.querySelector(".good");
    const next = good && (good.dataset.then ?? following);
    if (!next) return;
    sessionStorage.setItem("result", place.innerHTML);
    location.assign(next);
  }

  // The result of a form, or of a deletion, is shown on the page that follows it.
  function showLastResult() {
    const html = sessionStorage.getItem("result");
    sessionStorage.removeItem("result");
    if (!html || !find("act")) return;
    results.appendChild(document.createElement("div")).append(parsed(html));
    say(results.textContent);
  }

  function fieldsOf(form, button) {
    const fields = new FormData(form);
    if (button?.name) fields.set(button.name, button.value);
    if (!fields.has("_xsrf")) fields.set("_xsrf", find("act").elements._xsrf.value);
    if (button?.closest(".result")) fields.set("verb", button.textContent);
    if (form.contains(find("command")) && find("command").value.includes("configure update")) {
      for (const stamp of Object.values(stamps())) fields.append("taken", stamp);
    }
    return fields;
  }

  document.addEventListener("checked", ({ target }) => {
    asked = then = null;
    ask(target.getAttribute("action"), fieldsOf(target));
  });

  document.addEventListener("submit", (event) => {
    const address = event.submitter?.getAttribute("formaction") ?? event.target.getAttribute("action");
    if (address === "/sign-out") sessionStorage.clear();
    if (!["/question", "/run", "/form/run"].includes(address)) return;
    event.preventDefault();
    if (address === "/question") {
      asked = event.target.contains(find("command")) ? find("command").value : null;
      then = event.submitter?.dataset.then;
    }
    (address === "/question" ? ask : run)(address, fieldsOf(event.target, event.submitter));
  });

  document.addEventListener("click", (event) => {
    const button = event.target.closest?.("button");
    if (!button) return;
    if ("close" in button.dataset) dialog.close();
    if ("dismiss" in button.dataset) {
      button.closest(".result").parentElement.remove();
      find("main").focus({ preventScroll: true });
    }
    if (button.dataset.copy) copy(button);
    if ("edit" in button.dataset) edit(button.closest(".object").firstChild.textContent, button.dataset.edit);
  });

  async function copy(button) {
    try {
      await navigator.clipboard.writeText(button.dataset.copy);
      button.textContent = "Copied";
    } catch {
      getSelection().selectAllChildren(button.previousElementSibling);
    }
  }

  // ---- The draft on the page of the configuration. It outlives searches and visits to other pages, in this tab.

  const draft = `draft of ${document.querySelector(".who")?.textContent}`;

  function keep(text) {
    sessionStorage.setItem(draft, text);
    if (find("command") && find("command").value !== text) find("command").value = text;
  }

  // By the id of each object in the draft: how it was when its text was taken.
  const stamps = () => JSON.parse(sessionStorage.getItem(`stamps of ${draft}`) ?? "{}");
  const keepStamps = (all) => sessionStorage.setItem(`stamps of ${draft}`, JSON.stringify(all));

  function edit(text, stamp) {
    const field = find("command");
    const change = `configure update ${text.replace(/^#.*\n/gm, "")}`;
    const begins = change.split(/\s+/, 4).join(" ");
    if (!`${field.value.replace(/\s+/g, " ")} `.includes(`${begins} `)) {
      keepStamps({ ...(field.value.trim() ? stamps() : {}), [stamp.split(" ")[1]]: stamp });
      keep([field.value.trim(), change].filter(Boolean).join("\n"));
    }
    const at = field.value.indexOf(begins);
    field.focus();
    field.setSelectionRange(at, at);
  }

  find("command")?.addEventListener("input", (event) => keep(event.target.value));
  if (find("command")) keep(sessionStorage.getItem(draft) ?? "");
  document.addEventListener("visibilitychange", follow);
  window.addEventListener("pageshow", follow);
  showLastResult();
  name();
})();
