package assent.internal.transaction;

import assent.JoinOptions;

/**
 * The join request that a called service has received.
 *
 * @param context the header Assent-Transaction
 * @param callId the header Assent-Call, or empty
 * @param isRequest whether the join is a whole request, as opposed to AssentClient.join
 */
public record Invitation(String context, String callId, JoinOptions options, boolean isRequest) {
  @Override
  public String toString() {
    return options.label(); // The context has a secret.
  }
}
