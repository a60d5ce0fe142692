# A partition: both sides go on editing, and their changes merge without a leader.

alice > /createAlbum coast
alice > /addUser bob
alice > /addUser carol
bob > /enterAlbum coast
carol > /enterAlbum coast
carol > /addImage harbour.jpg pier.jpg

demo > /split alice bob | carol
carol > /removeImage pier.jpg
carol > /caption harbour.jpg At dusk
carol > /addImage island.jpg
alice > /rateImage pier.jpg 5
alice > /caption harbour.jpg At dawn
bob > /addImage meadow.jpg

# Within a group, changes still arrive.
alice > /why meadow.jpg
meadow.jpg is in coast
alice > /why island.jpg
never had an image
demo > /heal
bob sees: carol removed pier.jpg

# Nothing that either side has added is lost. But a rating is no addition, so it does not keep a photo.
bob > /getImages
island.jpg
meadow.jpg
! pier.jpg
bob > /why pier.jpg
pier.jpg is not in coast

# A photo has one caption. The other one is kept in sight, until somebody writes a caption who has seen both.
bob > /info harbour.jpg
At dawn
At dusk
bob > /caption harbour.jpg At noon
bob > /info harbour.jpg
At noon
! At dawn
! At dusk
bob > /log --graph --limit 8
├─╮
