package assent.internal.transaction;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** The calls of one parking, their turns, and its end. It uses neither sessions nor the network. */
final class ParkingState {
  enum Turn { TAKEN, TIMED_OUT, CLOSED }

  /** The holder's next action after a call has left. */
  enum Next { NOTHING, AWAIT_ORDER, FORGET }

  /** BUSY: another call is using the sessions. Only the first closing may end them. */
  enum Closing { IDLE, BUSY, REPEATED }

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  /** The first has the turn. */
  private final Deque<Object> queue = new ArrayDeque<>();
  private int calls;
  private boolean awaitsOrder;
  private boolean closed;

  private <T> T locked(Supplier<T> step) {
    lock.lock();
    try {
      return step.get();
    } finally {
      changed.signalAll();
      lock.unlock();
    }
  }

  /** Before StartJoin. False if the parking has ended, so that its id must not be used again. */
  boolean enter() {
    return locked(() -> {
      calls += closed ? 0 : 1;
      return !closed;
    });
  }

  /** For a call that has entered, and will leave twice: at its reply, and after FinishJoin. */
  void enterAgain() {
    locked(() -> calls++);
  }

  /** Waits in the order of arrival, for at most {@code patience} behind any one other call. */
  Turn takeTurn(Object call, Duration patience) throws InterruptedException {
    lock.lock();
    try {
      queue.add(call);
      Object ahead = null;
      for (long left = 0; !closed && queue.peek() != call; left = changed.awaitNanos(left)) {
        if (queue.peek() != ahead) {
          ahead = queue.peek();
          left = patience.toNanos();
        } else if (left <= 0) {
          return Turn.TIMED_OUT;
        }
      }
      return closed ? Turn.CLOSED : Turn.TAKEN;
    } finally {
      if (closed || queue.peek() != call) {
        queue.remove(call);
      }
      lock.unlock();
    }
  }

  void endTurn(Object call) {
    locked(() -> queue.remove(call));
  }

  /** After its last FinishJoin, the leader has forgotten a parking without sessions. */
  Next leave(boolean hasSessions) {
    return locked(() -> {
      calls--;
      if (closed || awaitsOrder) {
        return Next.NOTHING;
      }
      awaitsOrder = hasSessions;
      closed = !hasSessions && calls == 0;
      return awaitsOrder ? Next.AWAIT_ORDER : closed ? Next.FORGET : Next.NOTHING;
    });
  }

  /** Refuses further calls and turns. {@code call} is the one that asks for it, or null. */
  Closing close(Object call) {
    return locked(() -> {
      if (closed) {
        return Closing.REPEATED;
      }
      closed = true;
      return queue.isEmpty() || queue.peek() == call ? Closing.IDLE : Closing.BUSY;
    });
  }

  /** Like {@link #close}, but only between calls. Returns whether it has closed the parking. */
  boolean closeBetweenCalls() {
    return locked(() -> calls == 0 && close(null) == Closing.IDLE);
  }
}
