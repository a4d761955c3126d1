package dev.triptych.async.train;

import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import java.util.Map;

/** A shard is lost; the message says which settings recover from that. */
final class LostShardException extends IllegalStateException implements SettingMessage.Carrier {
  private final SettingMessage text;

  LostShardException(SettingMessage text) {
    super(text.toString());
    this.text = text;
  }

  @Override
  public RuntimeException spelled(Map<Setting, String> names) {
    return new IllegalStateException(text.spelled(names));
  }
}
